import com.google.gson.JsonObject;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The client process. It loads Alluxio's library only at its first operation, so the query for the primary starts quickly. */
final class Client {
  private static final int PROBE_MS = 1000;
  private static final Map<Integer, Session> SESSIONS = new ConcurrentHashMap<>();

  private Client() { }

  public static void main(String[] args) throws IOException {
    Responder.serve(Client::respond);
  }

  private static JsonObject respond(JsonObject request) {
    if (!request.get("f").getAsString().equals("primary")) {
      int client = request.has("client") ? request.get("client").getAsInt() : 0;
      return SESSIONS.computeIfAbsent(client, unused -> new Session()).perform(request);
    }
    try {
      return Responder.ok(isServing());
    } catch (SocketTimeoutException e) {
      return Responder.info("timeout");
    }
  }

  /** Asks this client's master. A primary greets a connection with HTTP/2 settings, and a standby closes it. */
  static boolean isServing() throws SocketTimeoutException {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(System.getenv("HOST"), Integer.parseInt(System.getenv("PORT"))), PROBE_MS);
      socket.setSoTimeout(PROBE_MS);
      return socket.getInputStream().read() >= 0;
    } catch (SocketTimeoutException e) {
      throw e;
    } catch (IOException e) {
      return false;
    }
  }
}
