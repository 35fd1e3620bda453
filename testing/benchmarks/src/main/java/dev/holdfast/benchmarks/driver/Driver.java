package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.NameStrategy;
import dev.holdfast.benchmarks.contestant.Contestant;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.contestant.Primitive;
import dev.holdfast.benchmarks.measure.HoldLog;
import dev.holdfast.benchmarks.measure.SliceResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The measured process. It executes each line of its standard input and replies {@code done},
 * followed by the result if there is one:
 *
 * <pre>
 * prepare CONTESTANT URI PRIMITIVE THREADS NAMES KEY HOLD PAUSE
 *                       connect unless connected to URI, and set the {@link Workload}
 * run CONTESTANT START END FILE
 *                       acquire and release from START to END (monotonic times), and write
 *                       the times of each hold to FILE unless it is "-"; the
 *                       result is a {@link SliceResult}
 * warm ...              the same, without holding or pausing
 * connect URI           connect a {@link HoldingClient}
 * hold PREFIX COUNT     acquire that many locks; the result is the heap's growth in bytes
 * close                 close that client; the result is the time that took in nanoseconds
 * (end of input)        close and exit
 * </pre>
 *
 * <p>CONTESTANT is the lock implementation, and PRIMITIVE the kind of lock. NAMES is the {@link
 * NameStrategy}, and KEY is the lock name or name prefix that the threads share. HOLD is how long
 * each lock is held, and PAUSE is the wait after each release, both in nanoseconds.
 *
 * <p>On an error it replies {@code failed}, with the exception messages on the same line, and
 * exits. Nothing else is written to standard output.
 */
public final class Driver {

  /**
   * Keyed by kind and address, because one warmed-up JVM connects both directly and through the
   * delay proxy.
   */
  private final Map<String, Contestant> contestants = new HashMap<>();

  private final Map<String, SliceRunner> runners = new HashMap<>();
  private @Nullable HoldingClient holdingClient;

  private Driver() {}

  /**
   * Runs the process.
   *
   * @param arguments none
   */
  public static void main(String[] arguments) {

    // Only replies go to the real standard output, so that library output cannot corrupt them.
    PrintStream replies = System.out;
    System.setOut(System.err);
    int code = 0;
    try {
      new Driver().serve(replies);
    } catch (Exception | Error e) {
      e.printStackTrace(System.err);
      replies.println("failed " + oneLine(e));
      code = 1;
    }
    replies.flush();
    // Some libraries leave non-daemon threads running.
    System.exit(code);
  }

  private void serve(PrintStream replies) throws IOException {
    BufferedReader commands =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = commands.readLine(); line != null; line = commands.readLine()) {
      replies.println("done " + execute(line.split(" ", -1)));
    }
    contestants.values().forEach(Contestant::close);
  }

  private String execute(String[] args) throws IOException {
    return switch (args[0]) {
      case "prepare" -> {
        runners.put(args[1], prepare(args));
        yield "";
      }
      case "run", "warm" ->
          runSlice(Objects.requireNonNull(runners.get(args[1]), "not prepared"), args);
      case "connect" -> {
        holdingClient = new HoldingClient(args[1]);
        yield "";
      }
      case "hold" -> Long.toString(holdingClient().hold(args[1], Integer.parseInt(args[2])));
      case "close" -> Long.toString(holdingClient().close());
      default -> throw new IllegalArgumentException("Unknown command: " + args[0]);
    };
  }

  private HoldingClient holdingClient() {
    return Objects.requireNonNull(holdingClient, "not connected");
  }

  private SliceRunner prepare(String[] args) {
    return new SliceRunner(
        contestants.computeIfAbsent(
            args[1] + " " + args[2], key -> ContestantKind.of(args[1]).connect(args[2])),
        new Workload(
            Primitive.valueOf(args[3]),
            Integer.parseInt(args[4]),
            NameStrategy.valueOf(args[5]),
            args[6],
            Long.parseLong(args[7]),
            Long.parseLong(args[8])));
  }

  private static String runSlice(SliceRunner runner, String[] args) throws IOException {
    boolean warmUp = args[0].equals("warm");
    long startNanos = Long.parseLong(args[2]);
    long endNanos = Long.parseLong(args[3]);
    String holdLogFile = args[4];
    boolean logHolds = !holdLogFile.equals("-");
    SliceRunner.Outcome outcome = runner.run(warmUp, startNanos, endNanos, logHolds);
    if (logHolds) {
      HoldLog.write(outcome.holds(), Path.of(holdLogFile));
    }
    return outcome.result().encode();
  }

  private static String oneLine(Throwable failure) {
    StringBuilder text = new StringBuilder();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      text.append(text.isEmpty() ? "" : " <- ").append(cause);
    }
    return text.toString().replaceAll("\\s*\\R\\s*", " | ");
  }
}
