package dev.holdfast.cli.run;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.cli.posix.Posix;
import dev.holdfast.cli.posix.Signal;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Notices;
import dev.holdfast.embedded.EmbeddedRedisException;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Executes one {@code holdfast run}, from its options to its exit code. Must run on the main
 * thread.
 */
public final class Run {

  private static final String CLIENT_NAME = "holdfast-run";

  /**
   * The minimum connect timeout, even with a shorter {@code --wait}, because a store's client
   * library starts slowly on a busy machine.
   */
  private static final Duration CONNECT_WAIT_MIN = Duration.ofSeconds(15);

  private final RunOptions options;
  private final Notices notices;
  private final Map<String, String> environment;
  private final BlockingQueue<RunEvent> events = new LinkedBlockingQueue<>();

  /**
   * Whether the lock has been requested. Until then, a signal exits the JVM at once; afterwards, it
   * goes to the event queue. Guarded by this, so that no request is sent after an exit has begun.
   */
  private boolean lockRequested;

  public Run(RunOptions options, Notices notices, Map<String, String> environment) {
    this.options = options;
    this.notices = notices;
    this.environment = environment;
  }

  /** Acquires the lock, runs the command, and returns the exit code. */
  public int execute() throws InterruptedException {
    Optional<CommandCheck.Problem> problem =
        new CommandCheck(environment).problem(options.command().get(0));
    if (problem.isPresent()) {
      return fail(new Failure(problem.get().code(), problem.get().message()));
    }
    Signals.route(this::onSignal);
    boolean connected = false;
    try (Posix posix = new Posix(environment, () -> onSignal(Signal.QUIT));
        RunStore store = RunStore.open(options.url(), notices);
        LockClient client = connect(store);
        Launcher launcher = new Launcher(options, environment, store, posix)) {
      connected = true;
      return acquireAndSupervise(store, client, launcher);
    } catch (IllegalArgumentException | EmbeddedRedisException | HoldfastException e) {
      return fail(connected ? Failure.of(e) : Failure.ofConnecting(e, options.sources()));
    }
  }

  /** Runs on the threads that receive signals. */
  private synchronized void onSignal(Signal signal) {
    if (lockRequested) {
      events.add(new RunEvent.Signalled(signal));
    } else if (signal.abortsLockWait()) {
      System.exit(ExitCode.ofSignal(signal.number()));
    }
  }

  private LockClient connect(RunStore store) {
    // We handle signals ourselves, and close the client only after the command has ended.
    LockClientBuilder builder =
        LockClient.builder(store.uri()).clientName(CLIENT_NAME).shutdownHook(false);
    options.previousUrl().ifPresent(builder::previousStore);
    options.credentials().ifPresent(builder::credentials);
    options.ttl().ifPresent(builder::sessionTtl);
    options.acquireTimeout().ifPresent(wait -> builder.connectWait(connectWait(wait)));
    return builder.connect();
  }

  private static Duration connectWait(Duration wait) {
    return wait.compareTo(CONNECT_WAIT_MIN) > 0 ? wait : CONNECT_WAIT_MIN;
  }

  private int acquireAndSupervise(RunStore store, LockClient client, Launcher launcher)
      throws InterruptedException {
    DistributedLock lock = lock(client);
    boolean mayWait = options.acquireTimeout().filter(Duration::isZero).isEmpty();
    Optional<String> nested = NestedRun.rejectionReason(lock, mayWait, environment);
    if (nested.isPresent()) {
      int code = options.busyExitCode().orElse(ExitCode.BUSY.code());
      notices.failed(options.name(), code, nested.get());
      return code;
    }
    synchronized (this) {
      lockRequested = true;
    }
    LockWait.Result result = new LockWait(events, notices).await(lock, options, client.store());
    if (result instanceof LockWait.Granted granted) {
      store.retainFor(options.atLeast());
      try {
        return supervise(granted.lease(), client, launcher);
      } finally {
        // If the command could not start, or was aborted. Closing the client awaits the release.
        var _ = granted.lease().closeAsync();
      }
    } else if (result instanceof LockWait.Stopped stopped) {
      return stopped.exitCode();
    }
    return reportNotGranted(((LockWait.Failed) result).cause());
  }

  private DistributedLock lock(LockClient client) {
    DistributedLock lock = client.lock(options.name()).atLeast(options.atLeast());
    if (options.fair()) {
      lock = lock.fair();
    }
    if (options.leaseTime().isPresent()) {
      lock = lock.leaseTime(options.leaseTime().get());
    }
    return options.note().isPresent() ? lock.note(options.note().get()) : lock;
  }

  private int supervise(Lease lease, LockClient client, Launcher launcher)
      throws InterruptedException {
    Optional<Duration> expiresIn = expiresIn(lease, client);
    ChildCommand command;
    try {
      command =
          launcher.start(
              variables -> CommandEnvironment.put(variables, lease, client.store(), expiresIn));
    } catch (IOException e) {
      CommandCheck.Problem problem = CommandCheck.spawnFailure(options.command().get(0), e);
      return fail(new Failure(problem.code(), problem.message()));
    }
    Duration ttl = client.sessionTtl();
    Duration fullValidity = options.leaseTime().filter(time -> time.compareTo(ttl) < 0).orElse(ttl);
    LeaseMonitor monitor = new LeaseMonitor(lease, options.killAfter(), fullValidity);
    return new CommandSupervisor(lease, command, monitor, events, notices, options.killAfter())
        .superviseAndRelease();
  }

  /**
   * The value of {@code HOLDFAST_EXPIRES_IN}. If the lease time exceeds the session TTL, {@code
   * remaining()} reflects only the session, which will be renewed. In that case this returns the
   * lease time, minus 1% for clock drift.
   */
  private Optional<Duration> expiresIn(Lease lease, LockClient client) {
    return options
        .leaseTime()
        .map(time ->
            time.compareTo(client.sessionTtl()) < 0
                ? lease.remaining()
                : time.minus(time.dividedBy(100)));
  }

  private int reportNotGranted(Throwable cause) {
    Failure failure = Failure.of(cause);
    if (cause instanceof LockNotAcquiredException) {
      int code = options.busyExitCode().orElse(failure.code().code());
      notices.busy(options.name(), code, failure.message());
      return code;
    }
    return fail(failure);
  }

  private int fail(Failure failure) {
    notices.failed(options.name(), failure.code().code(), failure.message());
    return failure.code().code();
  }
}
