import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.MetadataRequest;
import org.apache.kafka.common.requests.MetadataResponse;
import org.apache.kafka.common.requests.RequestHeader;

/** The topic that holds all logs. Those of one partition share its offsets, so each has gaps. */
final class Topic {
  static final String NAME = "assay";
  static final int PARTITIONS = 12;
  static final List<String> NODES = List.of(System.getenv("NODES").split(" "));
  static final String HOME = System.getenv("HOST") + ":" + System.getenv("PORT");

  private Topic() { }

  static TopicPartition partitionOf(String key) {
    return new TopicPartition(NAME, Math.floorMod(key.hashCode(), PARTITIONS));
  }

  static Map<String, Object> clientSettings() {
    return new HashMap<>(Map.of("bootstrap.servers", String.join(",", NODES), "enable.metrics.push", false));
  }

  /** Returns one broker's own view of the partitions. The library's clients would ask any broker. */
  static List<MetadataResponsePartition> describeAt(String node, int timeoutMs) throws IOException {
    MetadataRequest request = new MetadataRequest.Builder(List.of(NAME), false).build();
    RequestHeader header = new RequestHeader(ApiKeys.METADATA, request.version(), NAME, 0);
    ByteBuffer bytes = request.serializeWithHeader(header);
    int colon = node.lastIndexOf(':');
    try (Socket socket = new Socket()) {
      socket.setSoTimeout(timeoutMs);
      socket.setTcpNoDelay(true);
      socket.connect(new InetSocketAddress(node.substring(0, colon), Integer.parseInt(node.substring(colon + 1))), timeoutMs);
      DataOutputStream output = new DataOutputStream(socket.getOutputStream());
      output.writeInt(bytes.remaining());
      output.write(bytes.array(), bytes.position(), bytes.remaining());
      DataInputStream input = new DataInputStream(socket.getInputStream());
      byte[] response = new byte[input.readInt()];
      input.readFully(response);
      return ((MetadataResponse) AbstractResponse.parseResponse(ByteBuffer.wrap(response), header))
          .data().topics().find(NAME).partitions();
    }
  }
}
