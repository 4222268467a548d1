import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.ha.HAServiceProtocol.HAServiceState;
import org.apache.hadoop.hdfs.protocol.ClientProtocol;

/** Waits until every NameNode has its role. An earlier fault would find no standby, and an earlier read no observer. */
final class Setup {
  private Setup() { }

  public static void main(String[] args) throws InterruptedException {
    List<ClientProtocol> nodes = Connections.NODES.stream().map(node -> Connections.pinned(node, Connections.PROBE_MS)).toList();
    String reported = "";
    for (String obstacle = obstacle(nodes); !obstacle.isEmpty(); obstacle = obstacle(nodes)) {
      if (!obstacle.equals(reported)) {
        System.err.println(obstacle);
      }
      reported = obstacle;
      Thread.sleep(500);
    }
  }

  /** Returns an empty string if the cluster is ready. */
  private static String obstacle(List<ClientProtocol> nodes) {
    List<HAServiceState> states = new ArrayList<>();
    for (ClientProtocol node : nodes) {
      try {
        states.add(node.getHAServiceState());
      } catch (IOException e) {
        return "the NameNode n" + (states.size() + 1) + " has not started";
      }
    }
    boolean isReady = states.contains(HAServiceState.ACTIVE) && states.contains(HAServiceState.OBSERVER) == Connections.HAS_OBSERVER;
    return isReady ? "" : "the NameNodes are still " + states;
  }
}
