import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.storage.RaftStorage;

/** One node: an embedded Raft server, and a port for clients. Ratis's own client would need a JVM for each client process. */
final class Server {
  static final RaftGroupId GROUP = RaftGroupId.valueOf(new UUID(1, 1));
  private static final int BACKLOG = 1024;

  private Server() { }

  public static void main(String[] args) {
    try {
      RaftServer server = RaftServer.newBuilder()
          .setServerId(RaftPeerId.valueOf(System.getenv("NAME")))
          .setGroup(RaftGroup.valueOf(GROUP, peers()))
          .setProperties(settings())
          .setStateMachine(new Registers())
          .setOption(RaftStorage.StartupOption.RECOVER)
          .build();
      server.start();
      listen(server);
    } catch (IOException | RuntimeException e) {
      // The library's threads would keep the process alive.
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static void listen(RaftServer server) throws IOException {
    try (ServerSocket listener = new ServerSocket()) {
      listener.bind(new InetSocketAddress(System.getenv("HOST"), Integer.parseInt(System.getenv("PORT"))), BACKLOG);
      while (true) {
        new Thread(new Connection(server, listener.accept())).start();
      }
    }
  }

  private static List<RaftPeer> peers() {
    List<RaftPeer> peers = new ArrayList<>();
    for (String entry : System.getenv("PEERS").split(" ")) {
      String[] nameAndAddress = entry.split("=");
      peers.add(RaftPeer.newBuilder().setId(nameAndAddress[0]).setAddress(nameAndAddress[1]).build());
    }
    return peers;
  }

  private static RaftProperties settings() {
    String reads = System.getenv("READS");
    RaftProperties settings = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(settings, List.of(new File(System.getenv("DATA"))));
    GrpcConfigKeys.Server.setHost(settings, System.getenv("HOST"));
    GrpcConfigKeys.Server.setPort(settings, Integer.parseInt(System.getenv("PEER_PORT")));
    // The default election timeouts of 150 to 300 ms are too short for JVMs that share a few processors.
    settings.set("raft.server.rpc.timeout.min", "1000ms");
    settings.set("raft.server.rpc.timeout.max", "2000ms");
    settings.set("raft.server.read.option", reads.equals("default") ? "DEFAULT" : "LINEARIZABLE");
    settings.setBoolean("raft.server.read.leader.lease.enabled", reads.equals("lease"));
    return settings;
  }
}
