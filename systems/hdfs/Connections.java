import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.NameNodeProxiesClient;
import org.apache.hadoop.hdfs.protocol.ClientProtocol;
import org.apache.hadoop.hdfs.server.namenode.ha.ClientHAProxyFactory;
import org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider;
import org.apache.hadoop.hdfs.server.namenode.ha.ObserverReadProxyProvider;
import org.apache.hadoop.ipc.Client.ConnectionId;
import org.apache.hadoop.ipc.RPC;
import org.apache.hadoop.ipc.RemoteException;
import org.apache.hadoop.ipc.RpcInvocationHandler;
import org.apache.hadoop.net.ConnectTimeoutException;
import org.apache.hadoop.net.NetUtils;
import org.apache.hadoop.security.UserGroupInformation;

/** Connects to the NameNodes through ClientProtocol, the interface below Hadoop's DistributedFileSystem. */
final class Connections {
  static final long PROBE_MS = 1000;
  static final List<String> NODES = List.of(System.getenv("NODES").split(" "));
  static final boolean HAS_OBSERVER = "observer".equals(System.getenv("CLIENT"));
  /** The NameNode to which the library last sent a call of this thread. */
  static final ThreadLocal<String> LAST_NODE = new ThreadLocal<>();

  private static final Configuration DEFAULTS = new HdfsConfiguration();

  static {
    DEFAULTS.setInt("ipc.client.connect.max.retries", 0);
    DEFAULTS.setInt("ipc.client.connect.max.retries.on.timeouts", 0);
    DEFAULTS.setLong("ipc.client.connect.timeout", PROBE_MS);
    UserGroupInformation.setLoginUser(newUser());
  }

  private Connections() { }

  /** Sends each call once, to one NameNode. */
  static ClientProtocol pinned(String node, long timeoutMs) {
    try {
      return NameNodeProxiesClient.createNonHAProxyWithClientProtocol(
          NetUtils.createSocketAddr(node), settings(timeoutMs), newUser(), false, new AtomicBoolean());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Lets Hadoop's library choose the NameNode and retry, as it does for applications. */
  static ClientProtocol failingOver(long timeoutMs) {
    Configuration settings = settings(timeoutMs);
    StringJoiner names = new StringJoiner(",");
    for (int i = 1; i <= NODES.size(); i++) {
      names.add("n" + i);
      settings.set("dfs.namenode.rpc-address.assay.n" + i, NODES.get(i - 1));
    }
    settings.set("dfs.nameservices", "assay");
    settings.set("dfs.ha.namenodes.assay", names.toString());
    settings.setInt("dfs.client.failover.sleep.max.millis", 1000);
    // By default, a client that once finds no observer does not look for one during the next ten minutes.
    settings.set("dfs.client.failover.observer.probe.retry.period", "2s");
    if (!"no".equals(System.getenv("MSYNC"))) {
      settings.set("dfs.client.failover.observer.auto-msync-period.assay", "0ms");
    }
    URI service = URI.create("hdfs://assay");
    return NameNodeProxiesClient.createHAProxy(settings, service, ClientProtocol.class, HAS_OBSERVER
        ? new ObserverReadProxyProvider<>(settings, service, ClientProtocol.class, new RecordingFactory())
        : new ConfiguredFailoverProxyProvider<>(settings, service, ClientProtocol.class, new RecordingFactory())).getProxy();
  }

  /** A NameNode checks its role and its safe mode before it changes anything. */
  static boolean isRejection(Throwable error) {
    return error instanceof ConnectException || error instanceof ConnectTimeoutException
        || error instanceof RemoteException remote && remote.getClassName().matches(".*\\.(Standby|SafeMode|Retriable)Exception");
  }

  private static Configuration settings(long timeoutMs) {
    Configuration settings = new Configuration(DEFAULTS);
    settings.setLong("ipc.client.rpc-timeout.ms", timeoutMs);
    return settings;
  }

  /** Hadoop shares a socket between the calls of one user object, and one timeout ends them all. */
  private static UserGroupInformation newUser() {
    return UserGroupInformation.createRemoteUser("assay");
  }

  private static final class RecordingFactory extends ClientHAProxyFactory<ClientProtocol> {
    @Override
    public ClientProtocol createProxy(Configuration settings, InetSocketAddress address, Class<ClientProtocol> protocol,
        UserGroupInformation sharedUser, boolean withRetries, AtomicBoolean fallback) throws IOException {
      ClientProtocol target = super.createProxy(settings, address, protocol, newUser(), withRetries, fallback);
      Recorder recorder = new Recorder(target, address.getAddress().getHostAddress() + ":" + address.getPort());
      return protocol.cast(Proxy.newProxyInstance(protocol.getClassLoader(), new Class<?>[] {protocol}, recorder));
    }
  }

  /** Sets LAST_NODE. Only with an RpcInvocationHandler does a retry keep its call ID, by which a NameNode recognises it. */
  private record Recorder(ClientProtocol target, String node) implements RpcInvocationHandler {
    @Override
    public Object invoke(Object proxy, Method method, Object[] arguments) throws Throwable {
      LAST_NODE.set(node);
      try {
        return method.invoke(target, arguments);
      } catch (InvocationTargetException e) {
        // The NameNodes' retry cache omits mkdirs, so a retry could fail after a success, or undo another client's delete.
        if (method.getName().equals("mkdirs") && !isRejection(e.getCause())) {
          throw new IllegalStateException("mkdirs is not retried", e.getCause()); // The library retries an IOException.
        }
        throw e.getCause();
      }
    }

    @Override
    public ConnectionId getConnectionId() {
      return RPC.getConnectionIdForProxy(target);
    }

    @Override
    public void close() {
      RPC.stopProxy(target);
    }
  }
}
