package dev.holdfast.verification.chaos;

import dev.holdfast.spi.DurationText;
import dev.holdfast.verification.chaos.worker.PlantedBug;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command line of {@code dev/chaos}, which runs lock clients under injected faults and checks
 * their logs. With {@code --plant}, the run contains a deliberate bug (see {@link PlantedBug}) and
 * must fail.
 */
@Command(
    name = "dev/chaos",
    sortOptions = false,
    usageHelpWidth = 100,
    description = {
      "Runs processes that contend for locks, read-write locks, multi-locks and a semaphore while",
      "processes, networks and servers fail. Then checks mutual exclusion, fencing tokens, guarded",
      "writes and leftover lock keys. See docs/internals/testing.md.",
      "",
      "dev/chaos spring runs another workload: instances of a Spring Boot JPA service move money",
      "between accounts under @Locked(fenced = true). For its options, see dev/chaos spring --help.",
      ""
    },
    footer = {
      "",
      "Examples:",
      "  dev/chaos",
      "  dev/chaos --duration 10m --names 3 --store redis-7.0",
      "  dev/chaos --duration 10m --store cluster --pace 500ms",
      "  dev/chaos --duration 10m --store redlock",
      "  dev/chaos --duration 10m --store postgresql",
      "  dev/chaos --duration 10m --async-release --lock-cache 500ms --names 6 --pace 100ms",
      "  dev/chaos --duration 10m --store sentinel --data-loss --pace 100ms",
      "  dev/chaos --duration 20s --plant split      (must fail)",
      "  dev/chaos spring --duration 10m",
      "",
      "Exit code: 0 on success, 1 if a check failed, 64 for invalid arguments. After a failure",
      "the logs of all processes are kept; the last line gives their folder."
    })
public final class Chaos implements Callable<Integer> {

  private static final int EXIT_USAGE = 64;
  private static final int FAILURES_SHOWN_MAX = 60;
  private static final Duration TTL_MIN = Duration.ofMillis(500);
  private static final Duration TTL_MAX = Duration.ofMinutes(1);
  private static final Duration PACE_MAX = Duration.ofSeconds(5);
  private static final Duration LOCK_CACHE_MAX = Duration.ofHours(1);

  @Option(
      names = "--duration",
      paramLabel = "TIME",
      defaultValue = "60s",
      description =
          "Run time, such as 90s or 10m; extended until all required faults have occurred."
              + " Default: ${DEFAULT-VALUE}.")
  private Duration duration = Duration.ZERO;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Seed for all random choices. Default: a random seed, which is printed.")
  private @Nullable Long seed;

  @Option(
      names = "--store",
      paramLabel = "STORE",
      defaultValue = "redis-6.2",
      description =
          "One of ${COMPLETION-CANDIDATES}. redis-7.0, sentinel, cluster and etcd use the server"
              + " in PATH."
              + " Default: ${DEFAULT-VALUE}.")
  private ChaosStore store = ChaosStore.REDIS_6_2;

  @Option(
      names = "--ttl",
      paramLabel = "TIME",
      description =
          "TTL of the sessions. Default: 2s; 4s on postgresql and mariadb; 5s on etcd and"
              + " zookeeper; 6s on sentinel and cluster; 15s with --data-loss.")
  private @Nullable Duration ttl;

  @Option(
      names = "--processes",
      paramLabel = "N",
      defaultValue = "4",
      description = "Number of worker processes. Default: 4.")
  private int processes;

  @Option(
      names = "--threads",
      paramLabel = "N",
      defaultValue = "8",
      description = "Threads per process. Default: ${DEFAULT-VALUE}.")
  private int threads;

  @Option(
      names = "--names",
      paramLabel = "N",
      defaultValue = "2",
      description = "Number of locks; multi-locks need two. Default: ${DEFAULT-VALUE}.")
  private int lockCount;

  @Option(
      names = "--pace",
      paramLabel = "TIME",
      defaultValue = "2ms",
      description =
          "Mean idle time of a thread between requests, up to 5s. A longer time needs less CPU."
              + " Default: ${DEFAULT-VALUE}.")
  private Duration pace = Duration.ZERO;

  @Option(names = "--async-release", description = "All processes but the last use release=async.")
  private boolean asyncRelease;

  @Option(
      names = "--lock-cache",
      paramLabel = "TIME",
      description =
          "All processes but the last cache locks for this long. The run fails unless a cached"
              + " grant is reused, so leave locks idle with --names and --pace.")
  private Duration lockCache = Duration.ZERO;

  @Option(
      names = "--data-loss",
      description =
          "A single Redis also restarts empty; sentinel and cluster fail over to replicas that lack"
              + " the latest writes. All processes set longestTtl, and none sets minReplicas.")
  private boolean dataLoss;

  @Option(
      names = "--plant",
      paramLabel = "FAULT",
      defaultValue = "none",
      description =
          "Adds a deliberate bug that the checks must find, and injects only the faults that"
              + " expose it. One of: deaf (ignores lease loss), split (one process uses another key"
              + " prefix), forged-token, unlocked-read, extra-permit, partial-multi (locks only one"
              + " member), close-on-term (releases during work), unfenced or"
              + " no-longest-ttl (needs --data-loss).")
  private PlantedBug plantedBug = PlantedBug.NONE;

  @Option(names = "--keep-logs", description = "Keep the logs of a successful run too.")
  private boolean keepLogs;

  @SuppressWarnings("UnusedVariable") // Picocli reads the annotation.
  @Option(names = "--help", usageHelp = true, description = "Show this help.")
  private boolean help;

  private Chaos() {}

  /** Runs with the arguments that {@code --help} describes, and exits. */
  public static void main(String[] arguments) {
    System.exit(run(arguments));
  }

  /**
   * Runs a chaos test. Prints the result to standard output and progress to standard error.
   *
   * @return 0 on success, 1 if a check failed, 64 for invalid arguments
   */
  public static int run(String... arguments) {
    return new CommandLine(new Chaos())
        .registerConverter(Duration.class, Chaos::parseDuration)
        .registerConverter(
            ChaosStore.class, text -> parseChoice(ChaosStore.values(), ChaosStore::toString, text))
        .registerConverter(
            PlantedBug.class, text -> parseChoice(PlantedBug.values(), ChaosReport::label, text))
        .setParameterExceptionHandler(Chaos::handleUsageError)
        .execute(arguments);
  }

  private static int handleUsageError(CommandLine.ParameterException e, String[] arguments) {
    System.err.println(e.getMessage() + " (see dev/chaos --help)");
    return EXIT_USAGE;
  }

  @Override
  public Integer call() throws IOException {
    Duration ttl =
        Objects.requireNonNullElse(this.ttl, dataLoss ? ChaosOptions.DATA_LOSS_TTL : store.ttl());
    if (ttl.compareTo(TTL_MIN) < 0 || ttl.compareTo(TTL_MAX) > 0) {
      return usageError("--ttl " + DurationText.of(ttl) + " must be from 500ms to 1m");
    }
    if (processes < 1 || threads < 1 || lockCount < 1) {
      return usageError("--processes, --threads and --names must be 1 or more");
    }
    if (pace.compareTo(PACE_MAX) > 0) {
      return usageError("--pace must be at most 5s");
    }
    if (lockCache.compareTo(LOCK_CACHE_MAX) > 0) {
      return usageError("--lock-cache must be at most 1h");
    }
    if (!lockCache.isZero() && !store.notifiesHolders()) {
      return usageError("--lock-cache needs another --store than " + store);
    }
    if (dataLoss && !store.reclaimsLeases()) {
      return usageError("--data-loss needs another --store than " + store);
    }
    if (plantedBug == PlantedBug.NO_LONGEST_TTL && !dataLoss) {
      return usageError("--plant no-longest-ttl needs --data-loss");
    }
    long actualSeed = seed == null ? ThreadLocalRandom.current().nextInt(1_000_000) : seed;
    ChaosOptions options =
        new ChaosOptions(
            duration,
            actualSeed,
            ttl,
            store,
            processes,
            threads,
            lockCount,
            plantedBug,
            pace,
            asyncRelease,
            lockCache,
            dataLoss);
    if (options.primitives().isEmpty()) {
      return usageError(
          "--plant " + ChaosReport.label(plantedBug) + " needs another --store or more --names");
    }
    System.out.printf(
        Locale.ROOT,
        "seed %d: %s, TTL %s, %s, %d processes with %d threads, %d names, pace %s%s%n",
        actualSeed,
        DurationText.of(duration),
        DurationText.of(ttl),
        store,
        processes,
        threads,
        lockCount,
        DurationText.of(pace),
        (options.releaseOptions(1) + options.longestTtlOption()).replace("&", ", "));
    Path folder = Files.createTempDirectory("holdfast-chaos-");
    System.err.println("Logging to " + folder);
    ChaosReport report = new ChaosRun(options, folder, System.err::println).run();
    report.lines().forEach(System.out::println);
    List<String> failures = report.failures();
    if (failures.isEmpty()) {
      if (!keepLogs) {
        delete(folder);
      }
      System.out.println("All checks passed.");
      return 0;
    }
    failures.stream().limit(FAILURES_SHOWN_MAX).forEach(System.out::println);
    System.out.printf(
        Locale.ROOT,
        "%d failures, seed %d. The logs are in %s%n",
        failures.size(),
        actualSeed,
        folder);
    return 1;
  }

  private static int usageError(String message) {
    System.err.println(message + " (see dev/chaos --help)");
    return EXIT_USAGE;
  }

  private static Duration parseDuration(String text) {
    try {
      Duration duration = DurationText.parse("time", text);
      if (duration.isZero()) {
        throw new IllegalArgumentException("time=" + text + " must be greater than zero");
      }
      return duration;
    } catch (IllegalArgumentException e) {
      throw new CommandLine.TypeConversionException(e.getMessage());
    }
  }

  private static <T> T parseChoice(T[] values, Function<T, String> label, String text) {
    List<String> labels = Stream.of(values).map(label).toList();
    if (!labels.contains(text)) {
      throw new CommandLine.TypeConversionException(
          "'" + text + "' is not one of " + String.join(", ", labels));
    }
    return values[labels.indexOf(text)];
  }

  static void delete(Path folder) throws IOException {
    List<Path> files;
    try (Stream<Path> list = Files.list(folder)) {
      files = list.toList();
    }
    for (Path file : files) {
      Files.delete(file);
    }
    Files.delete(folder);
  }
}
