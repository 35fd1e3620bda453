package dev.holdfast.benchmarks.run;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Counts the commands that clients send, by MONITOR: the server's own counters do not tell them
 * from those that scripts call. It slows the server down, so nothing is measured meanwhile.
 */
final class MonitorCommandCounter implements BenchServer.CommandCounter {

  /** Time, database and client; what a script calls has the client {@code lua}. */
  private static final Pattern LINE =
      Pattern.compile("\\+[0-9.]+ \\[[0-9]+ (?<client>[^]]+)\\] \"(?<command>[^\"]*)\".*");

  /** Sent by the benchmark itself, and by the idle connections of other contestants. */
  private static final Set<String> IGNORED = Set.of("info", "ping");

  /** A text whose sight in a command ends the counting. */
  private static final String END_MARKER = "end-of-the-counted-turn";

  private static final Duration END_WAIT_MAX = Duration.ofSeconds(30);

  private final Socket socket;
  private final RawRedis control;
  private final Thread reader;

  /** Belongs to the reader until it has ended. */
  private final Map<String, Long> sent = new TreeMap<>();

  private MonitorCommandCounter(Socket socket, BufferedReader lines, RawRedis control) {
    this.socket = socket;
    this.control = control;
    this.reader = new Thread(() -> read(lines), "command-tap");
    this.reader.setDaemon(true);
  }

  /** Begins to count; the other connection is used to end it. */
  static MonitorCommandCounter open(RedisServer server, RawRedis control) throws IOException {
    Socket socket = new Socket(server.host(), server.port());
    OutputStream out = socket.getOutputStream();
    out.write("MONITOR\r\n".getBytes(StandardCharsets.US_ASCII));
    out.flush();
    BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(socket.getInputStream(), StandardCharsets.ISO_8859_1));
    String reply = lines.readLine();
    if (!"+OK".equals(reply)) {
      socket.close();
      throw new IOException("MONITOR was answered with " + reply);
    }
    MonitorCommandCounter counter = new MonitorCommandCounter(socket, lines, control);
    counter.reader.start();
    return counter;
  }

  private void read(BufferedReader lines) {
    try {
      for (String line = lines.readLine();
          line != null && !line.contains(END_MARKER);
          line = lines.readLine()) {
        Matcher matcher = LINE.matcher(line);
        if (matcher.matches() && !matcher.group("client").equals("lua")) {
          String command = matcher.group("command").toLowerCase(Locale.ROOT);
          if (!IGNORED.contains(command)) {
            sent.merge(command, 1L, Long::sum);
          }
        }
      }
    } catch (IOException e) {
      // Closed before the end was seen, because the turn has failed.
    }
  }

  @Override
  public Map<String, Long> finish() throws InterruptedException {
    control.command("ECHO", END_MARKER);
    reader.join(END_WAIT_MAX.toMillis());
    if (reader.isAlive()) {
      throw new DriverFailedException(
          "MONITOR has not shown all within " + END_WAIT_MAX.toSeconds() + "s");
    }
    return Map.copyOf(sent);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
