import com.google.gson.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import org.apache.hadoop.crypto.CryptoProtocolVersion;
import org.apache.hadoop.fs.CreateFlag;
import org.apache.hadoop.fs.Options;
import org.apache.hadoop.fs.XAttr;
import org.apache.hadoop.fs.XAttrSetFlag;
import org.apache.hadoop.fs.permission.FsPermission;
import org.apache.hadoop.hdfs.XAttrHelper;
import org.apache.hadoop.hdfs.protocol.ClientProtocol;
import org.apache.hadoop.hdfs.protocol.DirectoryListing;
import org.apache.hadoop.hdfs.protocol.HdfsFileStatus;
import org.apache.hadoop.io.EnumSetWritable;
import org.apache.hadoop.ipc.RemoteException;

/**
 * Translates the model fs to HDFS's calls and back. A single call decides each answer, so the translation adds no race.
 * The value of an inode is an extended attribute. The creator of a file is part of its block size, which is set at creation.
 */
final class Operations {
  private static final long MIN_BLOCK_SIZE = 1 << 20;
  private static final long MAX_BLOCK_SIZE = (1L << 48) - 1;
  private static final String STAGING = ".staging";
  private static final FsPermission MODE = FsPermission.getDirDefault();

  private final ClientProtocol namenode;
  private final String name = UUID.randomUUID().toString();

  Operations(ClientProtocol namenode) {
    this.namenode = namenode;
  }

  /** Throws unless the NameNode has given an answer of the specification. */
  JsonObject perform(JsonObject request) throws IOException {
    String function = request.get("f").getAsString();
    JsonObject arguments = request.getAsJsonObject("value");
    String path = arguments.has("path") ? arguments.get("path").getAsString() : "";
    try {
      return switch (function) {
        case "mkdir" -> mkdir(path, arguments, request.get("op").getAsLong());
        case "create" -> create(path, arguments, request.get("op").getAsLong());
        case "delete" -> delete(path, option(arguments, "recursive"));
        case "rename" -> rename(arguments.get("src").getAsString(), arguments.get("dst").getAsString());
        case "set" -> arguments.has("if_version") ? Responder.unsupported() : set(path, arguments.get("value").getAsString());
        case "stat" -> stat(path);
        case "exists" -> Responder.ok(Map.of("exists", namenode.getFileInfo(path) != null));
        case "list" -> list(path);
        default -> Responder.unsupported();
      };
    } catch (RemoteException e) {
      String code = definiteError(e, function);
      return function.equals("exists") && code.equals("not-directory") ? Responder.ok(Map.of("exists", false)) : Responder.fail(code);
    }
  }

  /**
   * Returns the code of an error that had no effect, and throws any other. Two errors of a rename say nothing that the model can
   * check: HDFS looks for a file among the parents of dst before it looks for src, and it rejects a rename to the same path.
   */
  private static String definiteError(RemoteException error, String function) throws RemoteException {
    String text = String.valueOf(error.getMessage());
    String code = switch (error.getClassName().replaceFirst(".*\\.", "")) {
      case "FileNotFoundException" -> "not-found";
      case "ParentNotDirectoryException" -> function.equals("rename") ? "refused" : "not-directory";
      case "AccessControlException" -> text.contains("is not a directory") ? "not-directory" : null;
      case "PathIsNotEmptyDirectoryException" -> "not-empty";
      case "AlreadyBeingCreatedException" -> "exists";
      case "InvalidPathException" -> "invalid";
      case "FileAlreadyExistsException" ->
          text.contains("are the same") ? "refused" : text.contains("exists as a directory") ? "is-directory" : "exists";
      case "IOException" -> text.contains("must both be directories") ? "exists" : text.contains("under source") ? "invalid" : null;
      default -> null;
    };
    if (code == null) {
      throw error;
    }
    return code;
  }

  /** HDFS's mkdirs accepts an existing directory. An exclusive mkdir therefore renames a new directory to the path. */
  private JsonObject mkdir(String path, JsonObject arguments, long op) throws IOException {
    if (option(arguments, "exist_ok")) {
      return namenode.mkdirs(path, MODE, option(arguments, "parents")) ? done() : Responder.info("unavailable");
    }
    if (option(arguments, "parents")) {
      return Responder.unsupported();
    }
    String staged = String.join("/", "", STAGING, name, Long.toString(op));
    namenode.mkdirs(staged, MODE, true);
    return rename(staged, path);
  }

  /** The file stays open, as in the model. */
  private JsonObject create(String path, JsonObject arguments, long op) throws IOException {
    long blockSize = MIN_BLOCK_SIZE + Objects.checkIndex(op, MAX_BLOCK_SIZE - MIN_BLOCK_SIZE);
    EnumSet<CreateFlag> flags = EnumSet.of(CreateFlag.CREATE);
    if (option(arguments, "overwrite")) {
      flags.add(CreateFlag.OVERWRITE);
    }
    namenode.create(path, MODE, name, new EnumSetWritable<>(flags), option(arguments, "parents"), (short) 1, blockSize,
        CryptoProtocolVersion.supported(), null, null);
    return done();
  }

  private JsonObject delete(String path, boolean recursive) throws IOException {
    if (path.equals("/")) {
      return Responder.fail("refused");
    }
    return namenode.delete(path, recursive) ? done() : Responder.fail("not-found");
  }

  /** Unlike rename, rename2 does not move src into a directory at dst, and says why it fails. */
  private JsonObject rename(String src, String dst) throws IOException {
    namenode.rename2(src, dst, Options.Rename.NONE);
    return done();
  }

  private JsonObject set(String path, String value) throws IOException {
    XAttr attribute = XAttrHelper.buildXAttr("user.value", value.getBytes(StandardCharsets.UTF_8));
    namenode.setXAttr(path, attribute, EnumSet.of(XAttrSetFlag.CREATE, XAttrSetFlag.REPLACE));
    return done();
  }

  /** No call returns both the attributes and the status, so only listings report kinds and creators. */
  private JsonObject stat(String path) throws IOException {
    List<XAttr> attributes = namenode.getXAttrs(path, null);
    byte[] value = attributes.isEmpty() ? null : attributes.get(0).getValue();
    return Responder.ok(Map.of("value", value == null ? "" : new String(value, StandardCharsets.UTF_8)));
  }

  private JsonObject list(String path) throws IOException {
    DirectoryListing listing = namenode.getListing(path, HdfsFileStatus.EMPTY_NAME, false);
    if (listing == null) {
      return Responder.fail("not-found");
    }
    if (listing.hasMore()) {
      throw new IOException("the listing has several pages: raise dfs.ls.limit");
    }
    List<Map<String, Object>> entries = new ArrayList<>();
    for (HdfsFileStatus child : listing.getPartialListing()) {
      // The listing of a file is the file itself.
      if (child.isEmptyLocalName()) {
        return Responder.fail("not-directory");
      }
      if (!child.isDirectory()) {
        entries.add(Map.of("name", child.getLocalName(), "kind", "file", "creator", child.getBlockSize() - MIN_BLOCK_SIZE));
      } else if (!child.getLocalName().equals(STAGING)) {
        entries.add(Map.of("name", child.getLocalName(), "kind", "dir"));
      }
    }
    return Responder.ok(Map.of("entries", entries));
  }

  private static JsonObject done() {
    return Responder.ok(Map.of());
  }

  private static boolean option(JsonObject arguments, String option) {
    return arguments.has(option) && arguments.get(option).getAsBoolean();
  }
}
