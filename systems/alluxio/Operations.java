import alluxio.AlluxioURI;
import alluxio.client.file.FileSystemMasterClient;
import alluxio.client.file.URIStatus;
import alluxio.conf.AlluxioConfiguration;
import alluxio.exception.status.AlluxioStatusException;
import alluxio.exception.status.NotFoundException;
import alluxio.grpc.XAttrPropagationStrategy;
import alluxio.proto.journal.File.XAttrUpdateStrategy;
import alluxio.util.FileSystemOptionsUtils;
import com.google.gson.JsonArray;
import com.google.gson.JsonObject;
import com.google.protobuf.ByteString;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/** Translates the model fs to Alluxio's calls and back. The creator and the value of an inode are extended attributes. */
final class Operations {
  private static final Set<String> FUNCTIONS = Set.of("mkdir", "create", "delete", "rename", "set", "stat", "exists", "list");
  private static final XAttrPropagationStrategy PROPAGATION =
      "new".equals(System.getenv("PROPAGATION")) ? XAttrPropagationStrategy.NEW_PATHS : XAttrPropagationStrategy.LEAF_NODE;
  /** The errors of the specification. A status alone is ambiguous: NOT_FOUND also reports a missing service. */
  private static final Map<String, Pattern> DEFINITE_ERRORS = Map.of(
      "not-found", Pattern.compile("NOT_FOUND: .* does not exist"),
      "exists", Pattern.compile("ALREADY_EXISTS: .* already exists"),
      "not-empty", Pattern.compile("FAILED_PRECONDITION: Cannot delete non-empty directory"),
      "not-directory", Pattern.compile("INVALID_ARGUMENT: .* is a file, not a directory"),
      "invalid", Pattern.compile("INVALID_ARGUMENT: Cannot rename because .* is a prefix of"));

  private final FileSystemMasterClient master;
  private final AlluxioConfiguration settings;

  Operations(FileSystemMasterClient master, AlluxioConfiguration settings) {
    this.master = master;
    this.settings = settings;
  }

  /** Alluxio has neither versions nor batches, and blocks need a worker. */
  static boolean supports(JsonObject request) {
    return FUNCTIONS.contains(request.get("f").getAsString()) && !request.getAsJsonObject("value").has("if_version");
  }

  /** Returns an ok or a fail. Throws if the outcome is unknown. */
  JsonObject perform(JsonObject request) throws AlluxioStatusException {
    String function = request.get("f").getAsString();
    JsonObject arguments = request.getAsJsonObject("value");
    try {
      switch (function) {
        case "stat":
          return stat(path(arguments, "path"));
        case "list":
          return list(path(arguments, "path"));
        case "exists":
          boolean exists = master.exists(path(arguments, "path"), FileSystemOptionsUtils.existsDefaults(settings));
          return Responder.ok(Map.of("exists", exists));
        default:
          mutate(function, arguments, ByteString.copyFromUtf8(request.get("op").getAsString()));
          return Responder.ok(Map.of());
      }
    } catch (AlluxioStatusException e) {
      String code = definiteError(e).orElseThrow(() -> e);
      if (code.equals("exists") && function.equals("create") && isDirectory(path(arguments, "path"))) {
        return Responder.fail("is-directory");
      }
      return Responder.fail(code);
    }
  }

  private static Optional<String> definiteError(AlluxioStatusException error) {
    String text = error.getStatusCode() + ": " + error.getMessage();
    return DEFINITE_ERRORS.keySet().stream().filter(code -> DEFINITE_ERRORS.get(code).matcher(text).lookingAt()).findAny();
  }

  /** The error of a create does not say whether a file or a directory has the name. */
  private boolean isDirectory(AlluxioURI path) throws AlluxioStatusException {
    try {
      return master.getStatus(path, FileSystemOptionsUtils.getStatusDefaults(settings)).isFolder();
    } catch (NotFoundException e) {
      return false;
    }
  }

  private void mutate(String function, JsonObject arguments, ByteString creator) throws AlluxioStatusException {
    switch (function) {
      case "mkdir":
        master.createDirectory(path(arguments, "path"), FileSystemOptionsUtils.createDirectoryDefaults(settings).toBuilder()
            .setRecursive(option(arguments, "parents"))
            .setAllowExists(option(arguments, "exist_ok"))
            .putXattr("creator", creator)
            .setXattrPropStrat(PROPAGATION)
            .build());
        break;
      case "create":
        master.createFile(path(arguments, "path"), FileSystemOptionsUtils.createFileDefaults(settings).toBuilder()
            .setRecursive(option(arguments, "parents"))
            .setOverwrite(option(arguments, "overwrite"))
            .putXattr("creator", creator)
            .setXattrPropStrat(PROPAGATION)
            .build());
        break;
      case "delete":
        master.delete(path(arguments, "path"), FileSystemOptionsUtils.deleteDefaults(settings).toBuilder()
            .setRecursive(option(arguments, "recursive"))
            .setAlluxioOnly(true)
            .build());
        break;
      case "rename":
        master.rename(path(arguments, "src"), path(arguments, "dst"), FileSystemOptionsUtils.renameDefaults(settings));
        break;
      case "set":
        master.setAttribute(path(arguments, "path"), FileSystemOptionsUtils.setAttributeClientDefaults(settings).toBuilder()
            .putXattr("value", ByteString.copyFromUtf8(arguments.get("value").getAsString()))
            .setXattrUpdateStrategy(XAttrUpdateStrategy.UNION_REPLACE)
            .build());
        break;
      default:
        throw new AssertionError("not a mutation: " + function);
    }
  }

  private JsonObject stat(AlluxioURI path) throws AlluxioStatusException {
    URIStatus status = master.getStatus(path, FileSystemOptionsUtils.getStatusDefaults(settings));
    JsonObject answer = describe(status);
    answer.addProperty("value", attribute(status, "value").orElse(""));
    return Responder.ok(answer);
  }

  private JsonObject list(AlluxioURI path) throws AlluxioStatusException {
    JsonArray entries = new JsonArray();
    for (URIStatus child : master.listStatus(path, FileSystemOptionsUtils.listStatusDefaults(settings))) {
      // The listing of a file is the file itself.
      if (child.getPath().equals(path.getPath())) {
        return Responder.fail("not-directory");
      }
      JsonObject entry = describe(child);
      entry.addProperty("name", child.getName());
      entries.add(entry);
    }
    return Responder.ok(Map.of("entries", entries));
  }

  private static JsonObject describe(URIStatus status) {
    JsonObject inode = new JsonObject();
    inode.addProperty("kind", status.isFolder() ? "dir" : "file");
    attribute(status, "creator").ifPresent(creator -> inode.addProperty("creator", Long.parseLong(creator)));
    return inode;
  }

  private static Optional<String> attribute(URIStatus status, String name) {
    return Optional.ofNullable(status.getXAttr()).map(all -> all.get(name)).map(bytes -> new String(bytes, StandardCharsets.UTF_8));
  }

  private static AlluxioURI path(JsonObject arguments, String name) {
    return new AlluxioURI(arguments.get(name).getAsString());
  }

  private static boolean option(JsonObject arguments, String name) {
    return arguments.has(name) && arguments.get(name).getAsBoolean();
  }
}
