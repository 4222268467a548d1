import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.ratis.client.RaftClientRpc;
import org.apache.ratis.conf.Parameters;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcFactory;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.GroupInfoReply;
import org.apache.ratis.protocol.GroupInfoRequest;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.TransferLeadershipRequest;

/** The client process. It uses the transport of Ratis's client directly, to stay with one node and send each request once. */
final class Client {
  private static final String READS = System.getenv("READS");

  private final ClientId id = ClientId.randomId();
  private final RaftPeerId node = RaftPeerId.valueOf(System.getenv("NAME"));
  private final AtomicLong calls = new AtomicLong();
  private final RaftClientRpc transport;
  /** The node has reported being the leader, and no request has failed since. */
  private volatile boolean leads;

  private Client() {
    RaftProperties settings = new RaftProperties();
    settings.set("raft.client.rpc.request.timeout", Responder.TIMEOUT_MS * 9 / 10 + "ms");
    transport = new GrpcFactory(new Parameters()).newRaftClientRpc(id, settings);
    String address = System.getenv("HOST") + ":" + System.getenv("PORT");
    transport.addRaftPeers(List.of(RaftPeer.newBuilder().setId(node).setAddress(address).build()));
  }

  public static void main(String[] args) throws IOException {
    Responder.serve(new Client()::respond);
  }

  private JsonObject respond(JsonObject request) {
    String function = request.get("f").getAsString();
    try {
      switch (function) {
        case "primary":
          return Responder.ok(isLeader());
        case "digest":
          return submit("digest", RaftClientRequest.staleReadRequestType(0));
        case "transfer":
          RaftPeerId successor = RaftPeerId.valueOf(request.get("value").getAsString());
          send(new TransferLeadershipRequest(id, node, Server.GROUP, calls.incrementAndGet(), successor, Responder.TIMEOUT_MS));
          return Responder.ok(null);
        default:
          if (function.equals("read") && !READS.equals("log")) {
            return submit(command(request), RaftClientRequest.readRequestType());
          }
          return append(command(request));
      }
    } catch (IOException e) {
      return Responder.refuse(e.getClass().getSimpleName());
    }
  }

  /**
   * Sends a command through the log. Throws only if it was not sent. A leader that steps down reports NotLeaderException for
   * entries that may still commit, so only a question beforehand gives a definite refusal.
   */
  private JsonObject append(String command) throws IOException {
    if (!leads && !isLeader()) {
      return Responder.refuse("not leader");
    }
    leads = true;
    try {
      return submit(command, RaftClientRequest.writeRequestType());
    } catch (IOException e) {
      leads = false;
      return Responder.info(e.getClass().getSimpleName());
    }
  }

  private boolean isLeader() throws IOException {
    GroupInfoReply group = (GroupInfoReply) send(new GroupInfoRequest(id, node, Server.GROUP, calls.incrementAndGet()));
    return group.getRoleInfoProto().getRole() == RaftPeerRole.LEADER;
  }

  private JsonObject submit(String command, RaftClientRequest.Type type) throws IOException {
    RaftClientReply reply = send(RaftClientRequest.newBuilder()
        .setClientId(id)
        .setServerId(node)
        .setGroupId(Server.GROUP)
        .setCallId(calls.incrementAndGet())
        .setMessage(Message.valueOf(command))
        .setType(type)
        .build());
    String result = reply.getMessage().getContent().toStringUtf8();
    return result.equals("false") ? Responder.fail("mismatch") : Responder.ok(JsonParser.parseString(result));
  }

  private RaftClientReply send(RaftClientRequest request) throws IOException {
    RaftClientReply reply = transport.sendRequest(request);
    if (!reply.isSuccess()) {
      throw reply.getException() != null ? reply.getException() : new IOException(reply.toString());
    }
    return reply;
  }

  private static String command(JsonObject request) {
    String command = request.get("f").getAsString() + " " + request.get("key").getAsString();
    JsonElement value = request.get("value");
    if (value == null) {
      return command;
    }
    if (value.isJsonArray()) {
      return command + " " + value.getAsJsonArray().get(0) + " " + value.getAsJsonArray().get(1);
    }
    return command + " " + value;
  }
}
