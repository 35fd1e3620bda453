package dev.holdfast.benchmarks;

import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.deposit.Database;
import dev.holdfast.benchmarks.deposit.DepositResult;
import dev.holdfast.benchmarks.deposit.DepositRun;
import dev.holdfast.benchmarks.partitions.PartitionsResult;
import dev.holdfast.benchmarks.partitions.PartitionsRun;
import dev.holdfast.benchmarks.report.DepositReport;
import dev.holdfast.benchmarks.report.Environment;
import dev.holdfast.benchmarks.report.PartitionsReport;
import dev.holdfast.benchmarks.run.Build;
import dev.holdfast.spi.DurationText;
import dev.holdfast.testing.server.RedisVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalDateTime;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The command line of {@code dev/bench}. A case is one workload on one store, and a contestant is
 * one lock implementation. In each round, every contestant runs for one time slice.
 */
@Command(
    name = "dev/bench",
    sortOptions = false,
    usageHelpWidth = 100,
    description = {
      "Compares Holdfast with other lock libraries (contestants), on servers that it starts.",
      "Without options, measures every figure in docs/performance.md except those of the deposit and"
          + " of partitions, in about 30 minutes."
    },
    footer = {
      "",
      "Examples:",
      "  dev/bench --case own-key-1,own-key-64",
      "  dev/bench --against HEAD~1 --case postgresql-own-key-1",
      "  dev/bench --case delayed-new-key-1,delayed-own-key-1",
      "  dev/bench --case semaphore-64,postgresql-handoff --delay 2ms",
      "  dev/bench --case handoff --contestant redisson,holdfast --rounds 3",
      "  dev/bench --case etcd-handoff,etcd-held-5,etcd-held-50,etcd-held-150",
      "  dev/bench --case={postgresql,mariadb}-{own-key-32,own-key-1,handoff}",
      "  dev/bench --deposit=mysql",
      "  dev/bench --micro --jvm-option=-XX:StartFlightRecording=filename=/tmp/{name}.jfr",
      "",
      "A cycle is one acquire and one release. Times in the tables are in microseconds.",
      "  commands              commands that the clients send per cycle",
      "  server us, client us  CPU time per cycle; with --against, without the JIT compiler",
      "  JIT %%                 share of the time spent compiling; near 0 in a warm JVM",
      "  delay                 mean time that the proxy added to a round trip",
      "  proxy us              the proxy's CPU time per cycle",
      "  control               a side's fastest instance divided by its slowest; after a ratio,",
      "                        the range that the same code stays within in 19 runs of 20",
      "  bytes                 heap allocated per cycle"
    })
public final class Bench implements Callable<Integer> {

  private static final int EXIT_USAGE = 64;
  private static final int JVMS_MAX = 64;
  private static final int INSTANCES_MAX = 16;
  private static final int QUICK_JVMS_MAX = 2;
  private static final Duration RECOVERY_TTL = Duration.ofSeconds(5);
  private static final Duration NETWORK_BOUND_SLICE = Duration.ofMillis(500);
  private static final Duration COMPARISON_SLICE = Duration.ofMillis(200);
  private static final Duration DEPOSIT_DELAY = Duration.ofMillis(1);
  private static final Duration DELAY_MAX = Duration.ofMillis(100);
  private static final DateTimeFormatter FILE_TIME = DateTimeFormatter.ofPattern("yyyy-MM-dd-HHmm");

  @Option(
      names = "--case",
      split = ",",
      paramLabel = "CASE",
      description =
          "One of: ${COMPLETION-CANDIDATES}. Default: all but semaphore-64, read-64,"
              + " etcd-one-key-8, zookeeper-one-key-8 and etcd-held-*.")
  private @Nullable List<BenchCase> cases;

  @Option(
      names = "--against",
      split = ",",
      paramLabel = "COMMIT",
      description =
          "Compare the working tree with this commit, or with the built clone in this folder, and"
              + " say which differences exceed the noise. --contestant adds peers. Defaults: the"
              + " cases own-key-1 and postgresql-own-key-1, and 40 rounds of 200ms.")
  private List<String> against = List.of();

  @Option(
      names = "--instances",
      paramLabel = "N",
      description =
          "How many times --against starts each side, in JVMs of its own; at least 2. More"
              + " instances and rounds detect smaller differences. Default: 3.")
  private @Nullable Integer instances;

  @Option(
      names = "--contestant",
      split = ",",
      paramLabel = "NAME",
      description = "One of: ${COMPLETION-CANDIDATES}. Default: each case's own contestants.")
  private List<ContestantKind> contestants = List.of();

  @Option(
      names = "--delay",
      paramLabel = "TIME",
      converter = DelayConverter.class,
      description =
          "Added to each round trip by a proxy, half in each direction; from 0 to 100ms. Recovery"
              + " and many-locks are never delayed. Default: 1ms in the delayed cases, else 0.")
  private @Nullable Duration delay;

  @Option(
      names = "--slice",
      paramLabel = "TIME",
      description =
          "How long each contestant runs per round, such as 12s. Default: 1s, or 500ms for one"
              + " thread with a delay.")
  private @Nullable Duration slice;

  @Option(names = "--rounds", paramLabel = "N", description = "Number of rounds. Default: 5.")
  private @Nullable Integer rounds;

  @Option(
      names = "--warm-up",
      paramLabel = "TIME",
      description =
          "Warm-up time per case and contestant. Default: until the JIT compiler is idle.")
  private @Nullable Duration warmUp;

  @Option(
      names = "--locks",
      paramLabel = "N",
      description = "Number of locks held in the many-locks case. Default: 1000000.")
  private @Nullable Integer locks;

  @Option(
      names = "--sweep-wait",
      paramLabel = "TIME",
      description = "How long many-locks waits for the lock keys to be deleted. Default: 5m.")
  private @Nullable Duration keyDeletionWait;

  @Option(
      names = "--redis",
      paramLabel = "PROGRAM",
      description = "The Redis executable. Default: redis-server, from the PATH.")
  private @Nullable Path redis;

  @Option(
      names = "--jvm-option",
      paramLabel = "OPTION",
      description = "An option for the measured JVMs; repeatable. {name} becomes the JVM's name.")
  private List<String> jvmOptions = List.of();

  @Option(
      names = "--details",
      description = "Break down CPU time by server command and client thread.")
  private boolean details;

  @Option(
      names = "--quick",
      description =
          "A smoke test with 500ms slices and at most two JVMs. Its figures are not meaningful.")
  private boolean quick;

  @Option(
      names = "--micro",
      description =
          "Measure Holdfast's overhead: compare one thread with raw Redis commands. Implies"
              + " --details.")
  private boolean micro;

  @Option(
      names = "--deposit",
      arity = "0..1",
      split = ",",
      fallbackValue = "postgresql,mysql",
      paramLabel = "DB",
      description =
          "Instead of the cases, measure a deposit on postgresql, mysql or, by default, both:"
              + " without a lock, with FOR UPDATE, with Redisson, locked, guarded and fenced. Uses"
              + " 1, 16 and 100 threads. Takes about 7 minutes per database, with 2s slices and a"
              + " 1ms delay. Writes one file, and no chart. MySQL needs micromamba, or the path of"
              + " mysqld in HOLDFAST_TEST_MYSQL.")
  private List<Database> deposit = List.of();

  @Option(
      names = "--partitions",
      arity = "0..1",
      split = ",",
      fallbackValue = "redis,postgresql,mariadb,etcd,zookeeper",
      paramLabel = "STORE",
      description =
          "Instead of the cases, measure partition groups on redis, postgresql, mariadb, etcd,"
              + " zookeeper or, by default, all: handovers, store calls, 50 members and throughput."
              + " Takes about 2 minutes per store. Writes one file, and no chart.")
  private List<BenchStore> partitions = List.of();

  @Option(
      names = "--out",
      paramLabel = "FILE",
      description =
          "Where to write the report; tables (.md) and a chart (.svg) go beside it."
              + " Default: testing/benchmarks/results/DATE-TIME.txt,"
              + " or no file with --against, --quick or --micro.")
  private @Nullable Path out;

  @SuppressWarnings("UnusedVariable") // Used only by picocli.
  @Option(names = "--help", usageHelp = true, description = "Show this help.")
  private boolean help;

  private final List<String> arguments;

  private Bench(List<String> arguments) {
    this.arguments = arguments;
  }

  /**
   * Runs the benchmarks and exits.
   *
   * @param arguments see {@code --help}
   */
  public static void main(String[] arguments) {
    System.exit(run(arguments));
  }

  /**
   * Runs the benchmarks, printing results on standard output and progress on standard error.
   *
   * @param arguments see {@code --help}
   * @return 0 on success; 1 if a contestant or case failed; 64 if the arguments are invalid
   */
  static int run(String... arguments) {
    return new CommandLine(new Bench(List.of(arguments)))
        .registerConverter(Duration.class, converter(Bench::parseDuration))
        .registerConverter(Integer.class, converter(Bench::parseCount))
        .registerConverter(BenchCase.class, converter(BenchCase::of))
        .registerConverter(ContestantKind.class, converter(ContestantKind::of))
        .registerConverter(Database.class, converter(Database::of))
        .registerConverter(BenchStore.class, converter(BenchStore::of))
        .setParameterExceptionHandler(Bench::usageError)
        .execute(arguments);
  }

  private static int usageError(CommandLine.ParameterException e, String[] arguments) {
    System.err.println(e.getMessage() + " (see dev/bench --help)");
    return EXIT_USAGE;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    List<Build> otherBuilds;
    try {
      otherBuilds = otherBuilds();
    } catch (IllegalArgumentException e) {
      System.err.println(e.getMessage() + " (see dev/bench --help)");
      return EXIT_USAGE;
    }
    Settings settings = settings(otherBuilds);
    String command = ("dev/bench " + String.join(" ", arguments)).strip();
    if (!deposit.isEmpty()) {
      return runDeposit(settings, command);
    }
    if (!partitions.isEmpty()) {
      return runPartitions(settings, command);
    }
    if (!settings.comparesBuilds()
        && settings.cases().stream()
            .allMatch(benchCase -> settings.contestantsOf(benchCase).isEmpty())) {
      System.err.println("None of these contestants can run these cases (see dev/bench --help)");
      return EXIT_USAGE;
    }
    return new Suite(settings, reportFile()).run(command) ? 0 : 1;
  }

  private int runDeposit(Settings settings, String command)
      throws IOException, InterruptedException {
    Duration roundTrip = settings.delay().orElse(DEPOSIT_DELAY);
    List<String> report = new ArrayList<>(Environment.depositLines(command, settings, roundTrip));
    boolean valid = true;
    for (Database database : deposit) {
      report.add("");
      List<DepositResult> results = DepositRun.run(database, settings, roundTrip, report::add);
      report.addAll(DepositReport.lines(results));
      valid &= results.stream().allMatch(DepositResult::isValid);
    }
    publish(report);
    return valid ? 0 : 1;
  }

  private int runPartitions(Settings settings, String command)
      throws IOException, InterruptedException {
    List<String> report = new ArrayList<>(Environment.partitionsLines(command, settings));
    List<PartitionsResult> results = new ArrayList<>();
    for (BenchStore store : partitions) {
      results.add(PartitionsRun.run(store, settings));
    }
    report.addAll(PartitionsReport.lines(results));
    publish(report);
    return results.stream().allMatch(result -> result.crowd().lostLeases() == 0) ? 0 : 1;
  }

  private void publish(List<String> report) throws IOException {
    report.forEach(System.out::println);
    Path file = reportFile();
    if (file != null) {
      Path folder = file.toAbsolutePath().getParent();
      if (folder != null) {
        Files.createDirectories(folder);
      }
      Files.write(file, report);
      System.err.println("Written to " + file);
    }
  }

  /** Checks the other options first, because compiling a commit takes a minute. */
  private List<Build> otherBuilds() throws IOException, InterruptedException {
    if (instances != null && (against.isEmpty() || instances < 2 || instances > INSTANCES_MAX)) {
      throw new IllegalArgumentException(
          "--instances needs --against, and a number from 2 to " + INSTANCES_MAX);
    }
    if (!against.isEmpty()
        && (!deposit.isEmpty()
            || details
            || micro
            || !cases().stream().allMatch(c -> c.scenario() instanceof Scenario.Cycles))) {
      throw new IllegalArgumentException(
          "--against compares only rates of cycles. It does not work with --deposit, --details,"
              + " --micro, or the cases for recovery and many locks");
    }
    if (!partitions.isEmpty()
        && (partitions.contains(BenchStore.REDLOCK) || !against.isEmpty() || !deposit.isEmpty())) {
      throw new IllegalArgumentException(
          "--partitions does not work with redlock, --against or --deposit");
    }
    List<Build> builds = new ArrayList<>();
    for (String commitOrFolder : against) {
      builds.add(Build.of(commitOrFolder));
    }
    return builds;
  }

  private List<BenchCase> cases() {
    if (micro) {
      return List.of(BenchCase.OWN_KEY_1);
    }
    if (cases != null) {
      return cases;
    }
    return against.isEmpty()
        ? BenchCase.published()
        : List.of(BenchCase.OWN_KEY_1, BenchCase.POSTGRESQL_OWN_KEY_1);
  }

  private Settings settings(List<Build> otherBuilds) {
    Path server =
        redis != null
            ? redis
            : RedisVersion.DISTRIBUTION
                .executable()
                .orElseThrow(() ->
                    new IllegalStateException("No redis-server in PATH; specify one with --redis"));
    Duration sliceDefault =
        quick ? Duration.ofMillis(500) : Duration.ofSeconds(micro || !deposit.isEmpty() ? 2 : 1);
    Duration fixedSlice = slice == null && !against.isEmpty() ? COMPARISON_SLICE : slice;
    Duration warmUpDefault = quick ? Duration.ofMillis(500) : null;
    int locksDefault = quick ? 1_000 : 1_000_000;
    int roundsDefault = quick ? 1 : micro ? 10 : against.isEmpty() ? 5 : 40;
    return new Settings(
        cases(),
        micro && contestants.isEmpty()
            ? List.of(ContestantKind.RAW, ContestantKind.HOLDFAST, ContestantKind.HOLDFAST_LEASE)
            : contestants,
        Optional.ofNullable(delay),
        fixedSlice == null ? sliceDefault : fixedSlice,
        fixedSlice == null ? NETWORK_BOUND_SLICE : fixedSlice,
        rounds == null ? roundsDefault : rounds,
        Optional.ofNullable(warmUp == null ? warmUpDefault : warmUp),
        locks == null ? locksDefault : locks,
        keyDeletionWait == null ? Duration.ofSeconds(quick ? 1 : 300) : keyDeletionWait,
        RECOVERY_TTL,
        quick ? QUICK_JVMS_MAX : JVMS_MAX,
        server,
        jvmOptions,
        details || micro,
        otherBuilds,
        instances == null ? 3 : instances);
  }

  private @Nullable Path reportFile() {
    if (out != null || quick || micro || !against.isEmpty()) {
      return out;
    }
    String name = LocalDateTime.now(ZoneOffset.UTC).format(FILE_TIME) + ".txt";
    return Path.of("testing", "benchmarks", "results", name);
  }

  private static Integer parseCount(String text) {
    if (!text.matches("[1-9][0-9]{0,8}")) {
      throw new IllegalArgumentException("'" + text + "' is not a number from 1 to 999999999");
    }
    return Integer.valueOf(text);
  }

  private static Duration parseDuration(String text) {
    Duration duration = DurationText.parse("time", text);
    if (duration.isZero()) {
      throw new IllegalArgumentException("time=" + text + " must be greater than zero");
    }
    return duration;
  }

  /** Unlike the other times, a delay may be zero. */
  static final class DelayConverter implements CommandLine.ITypeConverter<Duration> {
    @Override
    public Duration convert(String text) throws Exception {
      return converter(time -> DurationText.parse("delay", time, Duration.ZERO, DELAY_MAX))
          .convert(text);
    }
  }

  /** Adapts a parser so that picocli prints only its error message. */
  private static <T> CommandLine.ITypeConverter<T> converter(Function<String, T> parser) {
    return text -> {
      try {
        return parser.apply(text);
      } catch (IllegalArgumentException e) {
        throw new CommandLine.TypeConversionException(e.getMessage());
      }
    };
  }
}
