package dev.holdfast.cli;

import dev.holdfast.cli.report.DriverLog;
import dev.holdfast.cli.report.JsonNotices;
import dev.holdfast.cli.report.NoticeLoggerFinder;
import dev.holdfast.cli.report.Notices;
import dev.holdfast.cli.report.Printable;
import dev.holdfast.cli.report.TextNotices;
import dev.holdfast.cli.report.Verbosity;
import dev.holdfast.cli.run.Run;
import dev.holdfast.cli.run.RunOptions;
import java.text.Normalizer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast run NAME [options] -- COMMAND [ARG...]}. */
@Command(
    name = "run",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast run NAME [OPTION...] -- COMMAND [ARG...]",
    descriptionHeading = "%n",
    description = {
      "Runs COMMAND while holding the lock NAME.",
      "Waits for the lock first, and releases it when COMMAND has ended.",
      "",
    },
    footer = {
      "",
      "Durations: 500ms, 1.5s, 1m30s, 5min, 2h, or ISO 8601 such as PT1M30S.",
      "",
      "COMMAND runs without a shell and inherits all file descriptors and the",
      "environment, plus HOLDFAST_LOCK, HOLDFAST_TOKEN (the fencing token),",
      "HOLDFAST_LEASE, HOLDFAST_STORE, HOLDFAST_LOCKS (of enclosing runs) and, with",
      "--lease, HOLDFAST_EXPIRES_IN (milliseconds). Signals are forwarded to it unless",
      "it has received them directly; a second TERM kills it.",
      "",
      "Environment:",
      "  HOLDFAST_URL        the store, if there is no --url. Unlike --url, it",
      "                      does not show a password in process lists",
      "  HOLDFAST_STATE_DIR  the state directory of the embedded Redis. The default",
      "                      includes the host name:",
      "                      ~/.cache/holdfast/shared-redis-MACHINE",
      "",
      "JSON lines have event, time (ISO 8601), and these fields. Tokens are strings.",
      "  embedded-server  store, startedHere",
      "  waiting          lock, waitedMillis; if known, holders, queueLength, place",
      "  acquired         lock, token, store, waitedMillis",
      "  lost             lock, reason, killInMillis",
      "  command-ended    lock, exitCode",
      "  released         lock",
      "  release-unknown  lock, message",
      "  failed           lock, exitCode, message",
      "  log              level, message",
      "",
      "Exit code: that of COMMAND (128+n when signal n ended it), or",
      "   64  invalid command line",
      "   69  the store is unreachable (even with --wait) or refused the request",
      "   70  internal error",
      "   75  the lock was not acquired within --wait (-E changes this)",
      "   79  the lock was lost while COMMAND ran: it was sent TERM, then KILL",
      "  126  COMMAND can't be executed        127  COMMAND was not found",
      "  130  stopped by Ctrl-C while waiting  143  stopped by TERM while waiting",
      "",
      "A lost lock, TERM, or the death of holdfast ends COMMAND and all processes it",
      "has started (on Linux), except those that your user may not signal. A normal",
      "exit kills nothing. If holdfast dies, the lock is free after the TTL.",
      "",
      "Examples:",
      "  holdfast run backup -- pg_dump -f /backup/db.sql app",
      "  holdfast run nightly --no-wait -E 0 -- ./nightly.sh   (skipped while it runs)",
      "  holdfast run report -qn -E 0 --at-least 5m -- ./report.sh    (cron, N hosts)",
      "  holdfast run deploy --wait 5m --note 'release 1.7' \\",
      "      --url redis://cache:6379 -- ./deploy.sh",
      "  holdfast run demo -- sh -c 'echo I hold it, token $HOLDFAST_TOKEN'",
    })
final class RunCommand implements Callable<Integer> {

  @Spec
  @SuppressWarnings("NullAway.Init") // Set by picocli, like the fields below.
  private CommandSpec spec;

  @Parameters(paramLabel = "NAME", description = "The lock's name, 1 to 1,024 bytes.")
  @SuppressWarnings("NullAway.Init")
  private String name;

  @Option(
      names = {"-w", "--wait"},
      paramLabel = "D",
      converter = DurationConverter.Seconds.class,
      description =
          "The longest wait for the lock, in seconds if D has no unit; 0 = don't wait. Also limits"
              + " connecting, but to no less than 15s. Default: unlimited.")
  private @Nullable Duration wait;

  @Option(
      names = {"-n", "--no-wait"},
      description = "The same as --wait 0. Both still wait for the pause after a Redis crash.")
  private boolean noWait;

  @Option(
      names = "--lease",
      paramLabel = "D",
      description =
          "The longest time to hold the lock. COMMAND receives TERM shortly before (by"
              + " --kill-after, at most a third of D), then KILL. Default: renewed until"
              + " COMMAND exits.")
  private @Nullable Duration lease;

  @Option(
      names = "--at-least",
      paramLabel = "D",
      description =
          "Keep the lock for at least this long after acquiring it, even if COMMAND ends sooner or"
              + " fails. holdfast still exits when COMMAND does.")
  private Duration atLeast = Duration.ZERO;

  @Option(
      names = "--ttl",
      paramLabel = "D",
      description =
          "How long the lock outlives a crash of holdfast. A longer pause, such as a"
              + " system suspend, ends COMMAND. Default: 30s.")
  private @Nullable Duration ttl;

  @Option(names = "--fair", description = "Strict FIFO order.")
  private boolean fair;

  @Option(
      names = "--note",
      paramLabel = "TEXT",
      description = "A note shown to waiters and operators.")
  private @Nullable String note;

  @Option(
      names = "--url",
      paramLabel = "URL",
      description =
          "The store, such as redis://host:6379, postgresql://user@host/database (also"
              + " mariadb:// and mysql://), etcd://host:2379 or"
              + " zookeeper://h1:2181,h2:2181/chroot. Default: $HOLDFAST_URL, else an"
              + " embedded Redis shared by your commands on this machine.")
  private @Nullable String url;

  @Mixin private final PasswordOption password = new PasswordOption();

  @Mixin private final PreviousUrlOption previous = new PreviousUrlOption();

  @Option(
      names = {"-E", "--busy-exit-code"},
      paramLabel = "N",
      converter = ExitCodeConverter.class,
      description = "Exit code when the lock was not acquired. Default: 75.")
  private @Nullable Integer busyExitCode;

  @Option(
      names = "--kill-after",
      paramLabel = "D",
      description =
          "Time between TERM and KILL when the lock is lost, limited by the rest of the lease. Also"
              + " how long children may outlive a COMMAND that was stopped. Default: 5s.")
  private Duration killAfter = Duration.ofSeconds(5);

  @Option(
      names = "--no-pdeathsig",
      description = "Let COMMAND and its children survive if holdfast itself is killed.")
  private boolean noPdeathsig;

  @Option(
      names = {"-q", "--quiet"},
      description = "Print only errors and essential warnings.")
  private boolean quiet;

  @Option(
      names = {"-v", "--verbose"},
      description = "Print every step.")
  private boolean verbose;

  @Option(names = "--json", description = "Print notices on standard error as JSON lines.")
  private boolean json;

  private final RunArguments arguments;
  private final Map<String, String> environment;

  RunCommand(RunArguments arguments, Map<String, String> environment) {
    this.arguments = arguments;
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    Verbosity verbosity = quiet ? Verbosity.QUIET : verbose ? Verbosity.VERBOSE : Verbosity.NORMAL;
    Notices notices =
        json ? new JsonNotices(System.err, verbosity) : new TextNotices(System.err, verbosity);
    NoticeLoggerFinder.sendTo(notices, verbosity);
    DriverLog.install();
    return new Run(options(notices), notices, environment).execute();
  }

  private RunOptions options(Notices notices) {
    check(!(noWait && wait != null), "--no-wait and --wait are mutually exclusive");
    check(!(quiet && verbose), "--quiet and --verbose are mutually exclusive");
    checkLimits();
    Optional<String> store = StoreOptions.address(url, environment, spec);
    check(
        atLeast.isZero() || !store.orElse("").matches("(?is).*[?&]layout=curator\\b.*"),
        "--at-least is not supported with layout=curator, whose locks end when holdfast exits");
    if (!Printable.maskPasswords(name).equals(name)) {
      notices.exclusionWarning(
          "NAME contains a password, which every client of the store can read. To select a store,"
              + " use --url");
    }
    if (!Normalizer.isNormalized(name, Normalizer.Form.NFC)) {
      notices.log(
          System.Logger.Level.WARNING,
          "the name '%s' is not in Unicode form NFC: its NFC spelling is a different lock"
              .formatted(name));
    }
    Optional<String> previousStore = previous.address(store, environment);
    var credentials = password.credentials(store, environment);
    return new RunOptions(
        name,
        arguments.command(),
        noWait ? Optional.of(Duration.ZERO) : Optional.ofNullable(wait),
        Optional.ofNullable(lease),
        atLeast,
        Optional.ofNullable(ttl),
        fair,
        Optional.ofNullable(note),
        store,
        previousStore,
        credentials,
        SettingSources.describe(
            store,
            url,
            credentials.map(used -> password.source()),
            previousStore.map(used -> previous.source())),
        busyExitCode == null ? OptionalInt.empty() : OptionalInt.of(busyExitCode),
        killAfter,
        !noPdeathsig);
  }

  /** The library checks these too, but only after connecting. */
  private void checkLimits() {
    check(
        Limits.allowsName(name),
        "NAME must have 1 to 1024 bytes, this one has " + Limits.utf8Length(name));
    check(
        ttl == null || Limits.allowsTtl(ttl),
        "--ttl must be from 500ms to 1h, not " + originalValue("--ttl"));
    check(
        lease == null || Limits.allowsLease(lease),
        "--lease must be at least 1ms, not " + originalValue("--lease"));
    check(
        lease == null || atLeast.compareTo(lease) <= 0,
        "--at-least must not be longer than --lease");
    check(
        note == null || Limits.allowsNote(note),
        "--note must have at most 256 characters, this one has "
            + (note == null ? 0 : note.length()));
  }

  /** The value of an option as the user typed it. */
  private String originalValue(String option) {
    @Nullable OptionSpec matched = spec.commandLine().getParseResult().matchedOption(option);
    return matched == null ? "" : String.join(" ", matched.originalStringValues());
  }

  private void check(boolean valid, String message) {
    if (!valid) {
      throw new ParameterException(spec.commandLine(), message);
    }
  }
}
