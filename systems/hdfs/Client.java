import com.google.gson.JsonObject;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.hadoop.ha.HAServiceProtocol.HAServiceState;
import org.apache.hadoop.hdfs.protocol.ClientProtocol;
import org.apache.hadoop.ipc.RemoteException;

/** The client process. By default, each client stays with one NameNode and sends each request once. */
final class Client {
  private static final String HOME = System.getenv("HOST") + ":" + System.getenv("PORT");
  private static final boolean IS_PINNED = !Connections.HAS_OBSERVER && !"failover".equals(System.getenv("CLIENT"));
  private static final long CALL_MS = Responder.TIMEOUT_MS * 9 / 10;
  private static final ClientProtocol PROBE = Connections.pinned(HOME, Connections.PROBE_MS);
  private static final Map<Integer, Operations> SESSIONS = new ConcurrentHashMap<>();

  private Client() { }

  public static void main(String[] args) throws IOException {
    Responder.serve(Client::respond);
  }

  private static JsonObject respond(JsonObject request) {
    try {
      if (request.get("f").getAsString().equals("primary")) {
        return Responder.ok(PROBE.getHAServiceState() == HAServiceState.ACTIVE);
      }
      int client = request.has("client") ? request.get("client").getAsInt() : 0;
      Connections.LAST_NODE.set(HOME);
      JsonObject response = SESSIONS.computeIfAbsent(client, unused -> connect()).perform(request);
      response.addProperty("node", Connections.LAST_NODE.get());
      return response;
    } catch (IOException e) {
      // If the library retries, its last error says nothing about the earlier attempts.
      if (IS_PINNED && Connections.isRejection(e)) {
        return Responder.refuse(e instanceof RemoteException ? "not-primary" : "refused");
      }
      System.err.println(request + ": " + e.toString().lines().findFirst().orElse(""));
      return Responder.info(e instanceof InterruptedIOException ? "timeout" : "unavailable");
    }
  }

  private static Operations connect() {
    return new Operations(IS_PINNED ? Connections.pinned(HOME, CALL_MS) : Connections.failingOver(CALL_MS));
  }
}
