import java.io.IOException;
import java.util.List;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Creates the topic, and waits until each broker sees all of its replicas in sync. */
final class Setup {
  private static final int PAUSE_MS = 200;
  private static final int TIMEOUT_MS = 10_000;

  private Setup() { }

  public static void main(String[] args) throws ExecutionException, InterruptedException, IOException {
    int replicas = Math.min(Topic.NODES.size(), 3);
    try (Admin admin = Admin.create(Topic.clientSettings())) {
      while (admin.describeCluster().nodes().get().size() < Topic.NODES.size()) {
        Thread.sleep(PAUSE_MS);
      }
      if (!admin.listTopics().names().get().contains(Topic.NAME)) {
        admin.createTopics(List.of(new NewTopic(Topic.NAME, Topic.PARTITIONS, (short) replicas))).all().get();
      }
    }
    for (String node : Topic.NODES) {
      while (Topic.describeAt(node, TIMEOUT_MS).stream().filter(one -> one.isrNodes().size() == replicas).count()
          < Topic.PARTITIONS) {
        Thread.sleep(PAUSE_MS);
      }
    }
  }
}
