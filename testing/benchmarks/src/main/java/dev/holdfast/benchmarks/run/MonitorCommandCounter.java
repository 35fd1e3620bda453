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
 * Counts the commands that clients send, using MONITOR, because the server's statistics also
 * include commands called by scripts. MONITOR slows the server down, so nothing is timed meanwhile.
 */
final class MonitorCommandCounter implements BenchServer.CommandCounter {

  /**
   * Matches the time, database, client and command. Commands called by scripts have the client
   * {@code lua}.
   */
  private static final Pattern LINE =
      Pattern.compile("\\+[0-9.]+ \\[[0-9]+ (?<client>[^]]+)\\] \"(?<command>[^\"]*)\".*");

  /** Commands that the benchmark itself or the idle connections of other libraries send. */
  private static final Set<String> IGNORED = Set.of("info", "ping");

  /** Counting stops at the first command that contains this text. */
  private static final String END_MARKER = "end-of-command-count";

  private static final Duration END_WAIT_MAX = Duration.ofSeconds(30);

  private final Socket socket;
  private final RawRedis control;
  private final Thread reader;

  /** Accessed only by the reader thread until that thread has ended. */
  private final Map<String, Long> sent = new TreeMap<>();

  private MonitorCommandCounter(Socket socket, BufferedReader lines, RawRedis control) {
    this.socket = socket;
    this.control = control;
    this.reader = new Thread(() -> read(lines), "command-counter");
    this.reader.setDaemon(true);
  }

  /** Starts counting. The control connection is used to send the end marker. */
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
      throw new IOException("Unexpected reply to MONITOR: " + reply);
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
      // Closed before the end marker, because the slice failed.
    }
  }

  @Override
  public Map<String, Long> finish() throws InterruptedException {
    control.command("ECHO", END_MARKER);
    reader.join(END_WAIT_MAX.toMillis());
    if (reader.isAlive()) {
      throw new DriverFailedException(
          "MONITOR did not reach the end marker within " + END_WAIT_MAX.toSeconds() + "s");
    }
    return Map.copyOf(sent);
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
