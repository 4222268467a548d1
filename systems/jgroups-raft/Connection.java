import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import org.jgroups.protocols.raft.RAFT;

/** Serves one client. A command is a line of words, such as "write k1 17", and so is its result. */
record Connection(RAFT raft, Registers registers, Socket socket) implements Runnable {
  @Override
  public void run() {
    try (socket) {
      BufferedReader input = new BufferedReader(new InputStreamReader(socket.getInputStream(), StandardCharsets.UTF_8));
      for (String command = input.readLine(); command != null; command = input.readLine()) {
        socket.getOutputStream().write((respond(command.split(" ")) + "\n").getBytes(StandardCharsets.UTF_8));
      }
    } catch (IOException e) {
      System.err.println("a client's connection has ended: " + e);
    }
  }

  private String respond(String[] words) {
    return switch (words[0]) {
      case "primary" -> "ok " + raft.isLeader();
      case "digest" -> "ok " + registers.digest();
      case "read", "write" -> submit(words);
      default -> throw new AssertionError("unknown command: " + words[0]);
    };
  }

  /** A follower forwards the command to the leader, so no error after this node has accepted a write is definite. */
  private String submit(String[] words) {
    if (raft.leader() == null) {
      return "fail no leader";
    }
    boolean reads = words[0].equals("read");
    try {
      if (reads) {
        return "ok " + registers.read(words[1]);
      }
      registers.put(words[1], words[2]);
      return "ok null";
    } catch (Exception e) {
      return (reads ? "fail " : "info ") + e.getClass().getSimpleName();
    }
  }
}
