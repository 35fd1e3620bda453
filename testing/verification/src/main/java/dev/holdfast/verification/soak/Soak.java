package dev.holdfast.verification.soak;

import dev.holdfast.spi.DurationText;
import dev.holdfast.verification.load.LoadStore;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** The command line of {@code dev/soak}. */
@Command(
    name = "dev/soak",
    sortOptions = false,
    usageHelpWidth = 100,
    description = {
      "Runs a light mix of all primitives under network outages, and reports whether the heap, the",
      "threads or the keys in the store grow. It starts its own servers. See",
      "docs/internals/testing.md.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  dev/soak --store redis --duration 20m",
      "  dev/soak --duration 1m --plant-leak      (must fail)",
      "",
      "Exit code: 0 without growth, 1 for growth or too few completed operations, 64 for invalid",
      "arguments."
    })
public final class Soak implements Callable<Integer> {

  private static final int EXIT_USAGE = 64;
  private static final Duration DURATION_MIN = Duration.ofSeconds(20);
  private static final Duration DURATION_MAX = Duration.ofDays(1);
  private static final Duration PACE_MIN = Duration.ofMillis(1);
  private static final Duration PACE_MAX = Duration.ofSeconds(5);

  @Option(
      names = "--store",
      paramLabel = "STORE",
      defaultValue = "redis",
      description = "One of ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
  private LoadStore store = LoadStore.REDIS;

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      defaultValue = "5m",
      description =
          "Run time, from 20s to 1d, excluding sampling. Below 5m, the run omits expiring leases"
              + " and minimum holds. Default: ${DEFAULT-VALUE}.")
  private Duration duration = Duration.ZERO;

  @Option(
      names = "--pace",
      paramLabel = "TIME",
      defaultValue = "200ms",
      description =
          "Mean idle time of each of the four workers between operations, from 1ms to 5s."
              + " Default: ${DEFAULT-VALUE}.")
  private Duration pace = Duration.ZERO;

  @Option(
      names = "--plant-leak",
      description = "Leak leases, memory and threads, which the run must report.")
  private boolean plantLeak;

  @SuppressWarnings("UnusedVariable") // Picocli reads the annotation.
  @Option(names = "--help", usageHelp = true, description = "Show this help.")
  private boolean help;

  private Soak() {}

  /** Runs with the arguments that {@code --help} describes, and exits. */
  public static void main(String[] arguments) {
    System.exit(run(arguments));
  }

  static int run(String... arguments) {
    return new CommandLine(new Soak())
        .registerConverter(Duration.class, Soak::parseDuration)
        .registerConverter(LoadStore.class, Soak::parseStore)
        .setParameterExceptionHandler((e, _) -> usageError(String.valueOf(e.getMessage())))
        .execute(arguments);
  }

  @Override
  public Integer call() throws InterruptedException {
    if (duration.compareTo(DURATION_MIN) < 0 || duration.compareTo(DURATION_MAX) > 0) {
      return usageError("--duration must be from 20s to 1d");
    }
    if (pace.compareTo(PACE_MIN) < 0 || pace.compareTo(PACE_MAX) > 0) {
      return usageError("--pace must be from 1ms to 5s");
    }
    System.out.println(
        store + " for " + DurationText.of(duration) + ", pace " + DurationText.of(pace));
    SoakReport report = new SoakRun(store, duration, pace, plantLeak, System.out::println).run();
    List<String> problems = report.problems();
    problems.forEach(System.out::println);
    System.out.println(problems.isEmpty() ? "No growth was found." : "The run failed.");
    report.table().forEach(System.out::println);
    return problems.isEmpty() ? 0 : 1;
  }

  private static int usageError(String message) {
    System.err.println(message + " (see dev/soak --help)");
    return EXIT_USAGE;
  }

  private static Duration parseDuration(String text) {
    try {
      return DurationText.parse("time", text);
    } catch (IllegalArgumentException e) {
      throw new TypeConversionException(e.getMessage());
    }
  }

  private static LoadStore parseStore(String text) {
    return Stream.of(LoadStore.values())
        .filter(store -> store.toString().equals(text))
        .findAny()
        .orElseThrow(() ->
            new TypeConversionException(
                "'" + text + "' is not one of " + List.of(LoadStore.values())));
  }
}
