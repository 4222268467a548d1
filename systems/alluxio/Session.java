import alluxio.ClientContext;
import alluxio.client.file.RetryHandlingFileSystemMasterClient;
import alluxio.conf.Configuration;
import alluxio.exception.status.AlluxioStatusException;
import alluxio.master.MasterClientContext;
import com.google.gson.JsonObject;
import io.grpc.Context;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * The connection of one client. It stays with one master and sends each request once. With CLIENT=failover, Alluxio's library
 * looks for the primary and retries, as it does for applications.
 */
final class Session {
  private static final boolean FAILS_OVER = "failover".equals(System.getenv("CLIENT"));
  private static final ScheduledExecutorService TIMER = Executors.newSingleThreadScheduledExecutor();
  private static final MasterClientContext CONTEXT = configure();

  private final RetryHandlingFileSystemMasterClient master = new RetryHandlingFileSystemMasterClient(CONTEXT);
  private final Operations operations = new Operations(master, Configuration.global());

  private static MasterClientContext configure() {
    // Settings of an Alluxio that is installed on this machine must not lead the client to another cluster.
    System.setProperty("alluxio.site.conf.dir", "/nonexistent");
    System.setProperty("alluxio.security.authentication.type", "NOSASL");
    System.setProperty("alluxio.locality.node", "client");
    System.setProperty("alluxio.user.hostname", "127.0.0.1");
    System.setProperty("alluxio.user.file.writetype.default", "MUST_CACHE");
    System.setProperty("alluxio.user.file.metadata.load.type", "NEVER");
    System.setProperty("alluxio.user.master.polling.timeout", "1s");
    System.setProperty("alluxio.user.rpc.retry.max.sleep", "300ms");
    if (FAILS_OVER) {
      System.setProperty("alluxio.master.rpc.addresses", System.getenv("NODES").replace(' ', ','));
      System.setProperty("alluxio.user.rpc.retry.max.duration", Responder.TIMEOUT_MS / 2 + "ms");
    } else {
      System.setProperty("alluxio.master.hostname", System.getenv("HOST"));
      System.setProperty("alluxio.master.rpc.port", System.getenv("PORT"));
      System.setProperty("alluxio.user.rpc.retry.max.duration", "0ms");
    }
    return MasterClientContext.newBuilder(ClientContext.create(Configuration.global())).build();
  }

  /** Performs one operation. Alluxio's calls have no deadline of their own, so they inherit one from gRPC's context. */
  JsonObject perform(JsonObject request) {
    if (!Operations.supports(request)) {
      return Responder.unsupported();
    }
    try (Context.CancellableContext limited =
        Context.ROOT.withDeadlineAfter(Responder.TIMEOUT_MS * 9 / 10, TimeUnit.MILLISECONDS, TIMER)) {
      Context previous = limited.attach();
      try {
        return connectAndSend(request);
      } finally {
        limited.detach(previous);
      }
    }
  }

  private synchronized JsonObject connectAndSend(JsonObject request) {
    try {
      if (!FAILS_OVER && !master.isConnected() && !Client.isServing()) {
        return Responder.refuse("not-primary");
      }
      master.connect();
    } catch (IOException e) {
      master.disconnect();
      return Responder.refuse("refused");
    }
    try {
      JsonObject response = operations.perform(request);
      InetSocketAddress server = (InetSocketAddress) master.getRemoteSockAddress();
      response.addProperty("node", server.getHostString() + ":" + server.getPort());
      return response;
    } catch (AlluxioStatusException e) {
      System.err.println(request + ": " + e.getStatusCode() + ": " + e.getMessage());
      if (FAILS_OVER) {
        master.disconnect();
      }
      return Responder.info(Context.current().isCancelled() ? "timeout" : "unavailable");
    }
  }
}
