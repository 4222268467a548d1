import org.jgroups.JChannel;
import org.jgroups.raft.blocks.ReplicatedStateMachine;

/** The library's replicated map, with a digest and a read that is an entry of the log. */
final class Registers extends ReplicatedStateMachine<String, String> {
  private static final boolean READS_USE_LOG = System.getenv("READS").equals("log");

  Registers(JChannel channel) {
    super(channel);
  }

  String read(String key) throws Exception {
    return READS_USE_LOG ? invoke(GET, key, null, false, false) : get(key);
  }

  int digest() {
    synchronized (map) {
      return map.hashCode();
    }
  }
}
