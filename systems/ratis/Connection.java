import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;

/** Serves one client. It submits each command to the local Raft server once, and never reads the state machine itself. */
final class Connection implements Runnable {
  private static final long TIMEOUT_MS = 2500;
  private static final boolean READS_USE_LOG = System.getenv("READS").equals("log");

  private final RaftServer server;
  private final Socket socket;
  private final ClientId id = ClientId.randomId();
  private long calls;

  Connection(RaftServer server, Socket socket) {
    this.server = server;
    this.socket = socket;
  }

  @Override
  public void run() {
    try (socket) {
      BufferedReader input = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      for (String command = input.readLine(); command != null; command = input.readLine()) {
        socket.getOutputStream().write((respond(command) + "\n").getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      System.err.println("a client's connection has ended: " + e);
    }
  }

  private String respond(String command) throws IOException {
    String[] words = command.split(" ");
    boolean leads = server.getDivision(Server.GROUP).getInfo().isLeader();
    if (words[0].equals("primary")) {
      return "ok " + leads;
    }
    if (words[0].equals("digest")) {
      return submit(command, RaftClientRequest.staleReadRequestType(0), "fail");
    }
    if (words[0].equals("read") && !READS_USE_LOG) {
      return submit(command, RaftClientRequest.readRequestType(), "fail");
    }
    // Only this refusal is definite. A leader that steps down also reports NotLeaderException for entries that may still commit.
    if (!leads) {
      return "fail not leader";
    }
    if (words[0].equals("transfer")) {
      server.transferLeadershipAsync(
          new TransferLeadershipRequest(id, server.getId(), Server.GROUP, ++calls, RaftPeerId.valueOf(words[2]), TIMEOUT_MS));
      return "ok null";
    }
    return submit(command, RaftClientRequest.writeRequestType(), "info");
  }

  private String submit(String command, RaftClientRequest.Type type, String outcomeOfError) {
    RaftClientRequest request = RaftClientRequest.newBuilder()
        .setClientId(id)
        .setServerId(server.getId())
        .setGroupId(Server.GROUP)
        .setCallId(++calls)
        .setMessage(Message.valueOf(command))
        .setType(type)
        .build();
    Throwable error;
    try {
      RaftClientReply reply = server.submitClientRequestAsync(request).get(TIMEOUT_MS, TimeUnit.MILLISECONDS);
      if (reply.isSuccess()) {
        return reply.getMessage().getContent().toStringUtf8();
      }
      error = reply.getException();
    } catch (ExecutionException e) {
      error = e.getCause();
    } catch (IOException | InterruptedException | TimeoutException e) {
      error = e;
    }
    return outcomeOfError + " " + (error == null ? "no success" : error.getClass().getSimpleName());
  }
}
