import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jgroups.JChannel;
import org.jgroups.protocols.raft.RAFT;

/** One node: a member of the group, and a port for clients. */
final class Server {
  private static final int BACKLOG = 1024;

  private Server() { }

  public static void main(String[] args) {
    try {
      JChannel channel = new JChannel(new ByteArrayInputStream(stack().getBytes(StandardCharsets.UTF_8))).name(System.getenv("NAME"));
      RAFT raft = channel.getProtocolStack().findProtocol(RAFT.class);
      // A path needs no quoting here, as it would in the XML.
      raft.logDir(System.getenv("DATA")).logUseFsync(System.getenv("FSYNC").equals("yes"));
      Registers registers = new Registers(channel);
      channel.connect("assay");
      listen(raft, registers);
    } catch (Exception e) {
      // The library's threads would keep the process alive.
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static void listen(RAFT raft, Registers registers) throws IOException {
    try (ServerSocket listener = new ServerSocket()) {
      listener.bind(new InetSocketAddress(System.getenv("HOST"), Integer.parseInt(System.getenv("PORT"))), BACKLOG);
      while (true) {
        new Thread(new Connection(raft, registers, listener.accept())).start();
      }
    }
  }

  /** The protocols and timeouts of the library's raft.xml, but over TCP, and without its ports for diagnostics and clients. */
  private static String stack() {
    String peers = System.getenv("PEERS");
    String members = IntStream.rangeClosed(1, peers.split(",").length).mapToObj(id -> "n" + id).collect(Collectors.joining(","));
    return """
        <config>
          <TCP bind_addr="%1$s" bind_port="%2$s" port_range="0" diag.enabled="false"/>
          <TCPPING initial_hosts="%3$s" port_range="0"/>
          <MERGE3 min_interval="10000" max_interval="30000"/>
          <FD_SOCK bind_addr="%1$s" start_port="%4$s" port_range="0"/>
          <FD_ALL3/>
          <VERIFY_SUSPECT timeout="1500"/>
          <pbcast.NAKACK2 xmit_interval="500" use_mcast_xmit="false"/>
          <UNICAST3 xmit_interval="500" conn_expiry_timeout="0"/>
          <pbcast.STABLE/>
          <raft.NO_DUPES/>
          <pbcast.GMS join_timeout="2000"/>
          <UFC/>
          <MFC/>
          <FRAG4/>
          <raft.ELECTION/>
          <raft.RAFT members="%5$s" raft_id="%6$s"/>
          <raft.REDIRECT/>
        </config>"""
        .formatted(System.getenv("HOST"), System.getenv("PEER_PORT"), peers, System.getenv("EXTRA_PORT"), members, System.getenv("NAME"));
  }
}
