import com.google.gson.Gson;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Function;

/** Assay's client protocol, for a process that serves several clients with a blocking library. */
final class Responder {
  /** The time for one request. It is shorter than Assay's timeout, which would end the whole process. */
  static final long TIMEOUT_MS = (long) (800 * Double.parseDouble(System.getenv("TIMEOUT")));

  private static final Gson GSON = new Gson();

  private Responder() { }

  /** Calls the handler for each request, in a thread of its own, and exits at the end of the input. */
  static void serve(Function<JsonObject, JsonObject> handler) throws IOException {
    ExecutorService threads = Executors.newCachedThreadPool();
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      JsonObject request = JsonParser.parseString(line).getAsJsonObject();
      CompletableFuture.supplyAsync(() -> handler.apply(request), threads)
          .exceptionally(error -> {
            error.printStackTrace();
            return info(error.getCause().toString());
          })
          .completeOnTimeout(info("timeout"), TIMEOUT_MS, TimeUnit.MILLISECONDS)
          .thenAccept(response -> {
            response.add("client", request.get("client"));
            System.out.println(response);
          });
    }
    Runtime.getRuntime().halt(0);
  }

  static JsonObject ok(Object value) {
    return response("ok", "value", value);
  }

  /** The operation certainly had no effect. */
  static JsonObject fail(String error) {
    return response("fail", "error", error);
  }

  /** Like fail, but pauses first, so that the clients of a node that does not serve leave the processors to the others. */
  static JsonObject refuse(String error) {
    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(TIMEOUT_MS) / 40);
    return fail(error);
  }

  /** The operation may have taken effect, or may do so later. */
  static JsonObject info(String error) {
    return response("info", "error", error);
  }

  static JsonObject unsupported() {
    return response("unsupported", "error", null);
  }

  private static JsonObject response(String type, String member, Object content) {
    JsonObject response = new JsonObject();
    response.addProperty("type", type);
    response.add(member, GSON.toJsonTree(content));
    return response;
  }
}
