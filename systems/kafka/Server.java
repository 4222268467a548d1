import java.io.IOException;
import java.io.OutputStream;
import java.io.Reader;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.stream.Stream;
import kafka.Kafka;
import kafka.tools.StorageTool;

/** Formats an empty data directory, and runs the node with the settings in server.properties. */
final class Server {
  private static final Path SETTINGS = Path.of("server.properties");
  private static final Path DATA = Path.of(System.getenv("DATA"));
  private static final Path LOGS = DATA.resolve("logs");

  private Server() { }

  public static void main(String[] args) throws IOException {
    Properties settings = new Properties();
    try (Reader file = Files.newBufferedReader(SETTINGS)) {
      settings.load(file);
    }
    settings.setProperty("log.dirs", LOGS.toString());
    try (OutputStream file = Files.newOutputStream(SETTINGS)) {
      settings.store(file, null);
    }
    if (!Files.exists(LOGS.resolve("meta.properties"))) {
      format();
    }
    Kafka.main(new String[] {SETTINGS.toString()});
  }

  /** Kafka's tool does not sync all that it writes, so a power loss long afterwards would keep the node from starting. */
  private static void format() throws IOException {
    String[] command = {"format", "--cluster-id", "AAAAAAAAQACAAAAAAAAAAg", "--config", SETTINGS.toString()};
    if (StorageTool.execute(command, System.out) != 0) {
      throw new IOException("cannot format " + LOGS);
    }
    try (Stream<Path> paths = Files.walk(DATA)) {
      for (Path path : paths.toList()) {
        try (FileChannel file = FileChannel.open(path)) {
          file.force(true);
        }
      }
    }
  }
}
