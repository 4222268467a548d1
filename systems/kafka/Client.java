import com.google.gson.JsonObject;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponsePartition;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The client process. Its clients share a producer, and each has a consumer. The library finds the leaders. */
final class Client {
  private static final int CALL_MS = (int) Responder.TIMEOUT_MS * 9 / 10;
  private static final Map<Integer, KafkaConsumer<String, Long>> CONSUMERS = new ConcurrentHashMap<>();
  private static KafkaProducer<String, Long> producer;

  private Client() { }

  public static void main(String[] args) throws IOException {
    Responder.serve(Client::respond);
  }

  private static JsonObject respond(JsonObject request) {
    try {
      return switch (request.get("f").getAsString()) {
        case "primary" -> Responder.ok(ledPartitions());
        case "append" -> append(request.get("key").getAsString(), request.get("value").getAsLong());
        case "poll" -> poll(CONSUMERS.computeIfAbsent(request.get("client").getAsInt(), unused -> newConsumer()),
            request.get("key").getAsString(), request.get("value").getAsLong());
        default -> Responder.unsupported();
      };
    } catch (IOException | KafkaException e) {
      return Responder.refuse(e.getClass().getSimpleName());
    }
  }

  /** Returns the leader epoch of each partition that this node believes it leads. */
  private static Map<Integer, Integer> ledPartitions() throws IOException {
    Map<Integer, Integer> epochs = new TreeMap<>();
    for (MetadataResponsePartition partition : Topic.describeAt(Topic.HOME, CALL_MS)) {
      if (partition.leaderId() == Topic.NODES.indexOf(Topic.HOME) + 1) {
        epochs.put(partition.partitionIndex(), partition.leaderEpoch());
      }
    }
    return epochs;
  }

  private static JsonObject atLeader(JsonObject response, List<PartitionInfo> known, TopicPartition partition) {
    for (PartitionInfo one : known) {
      if (one.partition() == partition.partition() && one.leader() != null && one.leader().id() > 0) {
        response.addProperty("node", "n" + one.leader().id());
      }
    }
    return response;
  }

  private static synchronized KafkaProducer<String, Long> producer() {
    if (producer == null) {
      Map<String, Object> settings = Topic.clientSettings();
      settings.putAll(Map.of("max.block.ms", CALL_MS, "delivery.timeout.ms", CALL_MS, "request.timeout.ms", CALL_MS / 2));
      if ("1".equals(System.getenv("ACKS"))) { // Only acks=all is idempotent, so a retry here could write twice.
        settings.putAll(Map.of("acks", "1", "retries", 0));
      }
      producer = new KafkaProducer<>(settings, new StringSerializer(), new LongSerializer());
    }
    return producer;
  }

  /** Only an error before the send is a failure. Even NOT_LEADER_OR_FOLLOWER can follow the append. */
  private static JsonObject append(String key, long value) {
    TopicPartition partition = Topic.partitionOf(key);
    producer().partitionsFor(Topic.NAME);
    try {
      long offset = producer().send(new ProducerRecord<>(Topic.NAME, partition.partition(), key, value)).get().offset();
      // For a repeated batch, a broker may confirm the append without its offset.
      return offset < 0 ? Responder.info("no offset")
          : atLeader(Responder.ok(offset), producer().partitionsFor(Topic.NAME), partition);
    } catch (ExecutionException e) {
      return Responder.info(e.getCause().getClass().getSimpleName());
    } catch (InterruptedException | KafkaException e) {
      return Responder.info(e.getClass().getSimpleName());
    }
  }

  private static KafkaConsumer<String, Long> newConsumer() {
    Map<String, Object> settings = Topic.clientSettings();
    // A fetch that waits for new entries would delay the next request on its connection.
    settings.putAll(Map.of("auto.offset.reset", "none", "fetch.max.wait.ms", 1, "request.timeout.ms", CALL_MS / 2,
        "default.api.timeout.ms", CALL_MS));
    return new KafkaConsumer<>(settings, new StringDeserializer(), new LongDeserializer());
  }

  /** If the broker has deleted the start of the log, goes on with what remains, which shows the loss. */
  private static ConsumerRecords<String, Long> fetch(KafkaConsumer<String, Long> consumer, TopicPartition partition, long deadline) {
    try {
      return consumer.poll(Duration.ofNanos(Math.max(0, deadline - System.nanoTime())));
    } catch (OffsetOutOfRangeException e) {
      long start = consumer.beginningOffsets(List.of(partition)).get(partition);
      if (start <= e.offsetOutOfRangePartitions().get(partition)) {
        throw e;
      }
      consumer.seek(partition, start);
      return ConsumerRecords.empty();
    }
  }

  /** Returns no entry only if the partition has none of this log up to its high watermark. */
  private static JsonObject poll(KafkaConsumer<String, Long> consumer, String key, long from) {
    long deadline = System.nanoTime() + Duration.ofMillis(CALL_MS).toNanos();
    TopicPartition partition = Topic.partitionOf(key);
    List<long[]> entries = new ArrayList<>();
    synchronized (consumer) {
      consumer.assign(List.of(partition));
      consumer.seek(partition, from);
      long end = consumer.endOffsets(List.of(partition)).get(partition);
      while (entries.isEmpty() && consumer.position(partition) < end) {
        if (System.nanoTime() > deadline) {
          throw new TimeoutException();
        }
        for (ConsumerRecord<String, Long> entry : fetch(consumer, partition, deadline)) {
          if (entry.key().equals(key)) {
            entries.add(new long[] {entry.offset(), entry.value()});
          }
        }
      }
      return atLeader(Responder.ok(entries), consumer.partitionsFor(Topic.NAME), partition);
    }
  }
}
