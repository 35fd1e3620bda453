package dev.holdfast.benchmarks.driver;

import dev.holdfast.benchmarks.contestant.Contestant;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.contestant.Primitive;
import dev.holdfast.benchmarks.measure.Holds;
import dev.holdfast.benchmarks.measure.SliceResult;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The measured process. It executes each line of its standard input and answers {@code done},
 * followed by the result if there is one:
 *
 * <pre>
 * prepare CONTESTANT URI PRIMITIVE THREADS KEY HOLD PAUSE
 *                       connect unless connected, and set the {@link Workload}
 * run CONTESTANT START END HOLDS
 *                       run cycles from START to END (monotonic times), and write the holds to
 *                       the file HOLDS unless it is "-"; the result is a {@link SliceResult}
 * warm ...              the same, without holding or pausing
 * connect URI           connect a {@link Holder}
 * hold PREFIX COUNT     acquire that many locks; the result is the heap's growth in bytes
 * close                 close the holder; the result is the time that took in nanoseconds
 * (end of input)        close and end
 * </pre>
 *
 * <p>What goes wrong is answered with {@code failed} and the messages on the same line, and the
 * process ends. Nothing else is written to standard output.
 */
public final class Driver {

  private final Map<ContestantKind, Contestant> contestants = new EnumMap<>(ContestantKind.class);
  private final Map<String, SliceRunner> runners = new HashMap<>();
  private @Nullable Holder holder;

  private Driver() {}

  /**
   * Runs the process.
   *
   * @param arguments none
   */
  public static void main(String[] arguments) {

    // Answers go to the real standard output; whatever a library prints must not get between.
    PrintStream answers = System.out;
    System.setOut(System.err);
    int code = 0;
    try {
      new Driver().serve(answers);
    } catch (Exception | Error e) {
      e.printStackTrace(System.err);
      answers.println("failed " + oneLine(e));
      code = 1;
    }
    answers.flush();
    // Some libraries leave threads behind that would keep the process.
    System.exit(code);
  }

  private void serve(PrintStream answers) throws IOException {
    BufferedReader orders =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = orders.readLine(); line != null; line = orders.readLine()) {
      answers.println("done " + execute(line.split(" ", -1)));
    }
    contestants.values().forEach(Contestant::close);
  }

  private String execute(String[] words) throws IOException {
    return switch (words[0]) {
      case "prepare" -> {
        runners.put(words[1], prepare(words));
        yield "";
      }
      case "run", "warm" ->
          slice(Objects.requireNonNull(runners.get(words[1]), "not prepared"), words);
      case "connect" -> {
        holder = new Holder(words[1]);
        yield "";
      }
      case "hold" -> Long.toString(holder().hold(words[1], Integer.parseInt(words[2])));
      case "close" -> Long.toString(holder().close());
      default -> throw new IllegalArgumentException("Unknown command: " + words[0]);
    };
  }

  private Holder holder() {
    return Objects.requireNonNull(holder, "not connected");
  }

  private SliceRunner prepare(String[] words) {
    return new SliceRunner(
        contestants.computeIfAbsent(ContestantKind.of(words[1]), kind -> kind.connect(words[2])),
        new Workload(
            Primitive.valueOf(words[3]),
            Integer.parseInt(words[4]),
            words[5],
            Long.parseLong(words[6]),
            Long.parseLong(words[7])));
  }

  private static String slice(SliceRunner runner, String[] words) throws IOException {
    boolean warms = words[0].equals("warm");
    boolean logsHolds = !words[4].equals("-");
    SliceRunner.Outcome outcome =
        runner.run(warms, Long.parseLong(words[2]), Long.parseLong(words[3]), logsHolds);
    if (logsHolds) {
      Holds.write(outcome.holds(), Path.of(words[4]));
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
