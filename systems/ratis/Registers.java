import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.Message;
import org.apache.ratis.statemachine.TransactionContext;
import org.apache.ratis.statemachine.impl.BaseStateMachine;

/**
 * The state machine. A command is a line of words, such as "cas k1 17 18", and so is its result. It takes no snapshots, so a
 * node replays its whole log when it starts.
 */
final class Registers extends BaseStateMachine {
  private final Map<String, String> values = new HashMap<>();

  @Override
  public CompletableFuture<Message> query(Message request) {
    return CompletableFuture.completedFuture(Message.valueOf(execute(request.getContent().toStringUtf8())));
  }

  @Override
  public CompletableFuture<Message> applyTransaction(TransactionContext transaction) {
    LogEntryProto entry = transaction.getLogEntry();
    String result = execute(entry.getStateMachineLogEntry().getLogData().toStringUtf8());
    // Reads wait for this index, so it must advance after the change.
    updateLastAppliedTermIndex(entry.getTerm(), entry.getIndex());
    return CompletableFuture.completedFuture(Message.valueOf(result));
  }

  private synchronized String execute(String command) {
    String[] words = command.split(" ");
    switch (words[0]) {
      case "read":
        return "ok " + values.get(words[1]);
      case "write":
        values.put(words[1], words[2]);
        return "ok null";
      case "cas":
        return values.replace(words[1], words[2], words[3]) ? "ok null" : "fail mismatch";
      case "digest":
        return "ok " + values.hashCode();
      default:
        throw new AssertionError("unknown command: " + command);
    }
  }
}
