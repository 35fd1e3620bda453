package dev.holdfast.cli.run;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.cli.posix.Signal;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Notices;
import dev.holdfast.cli.tree.SignalScope;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Supervises the running command while the lock is held, and releases the lock only after the
 * command has ended. Do not rename this class: the start script looks for it in the JVM's list of
 * loaded classes.
 *
 * <ul>
 *   <li>The first TERM is forwarded to the command. A second TERM kills the command.
 *   <li>Other signals are forwarded, except CONT.
 *   <li>If the lease is lost or about to expire, the command receives TERM, and KILL at the
 *       deadline that the {@link LeaseMonitor} sets. The exit code is then 79 instead of the
 *       command's.
 * </ul>
 *
 * <p>TERM and KILL go to the command's whole process tree. If either was sent, or a signal ended
 * the command, the lock is released only after the whole tree has ended. After a normal exit,
 * remaining descendants keep running.
 *
 * <p>Runs on the main thread, one event at a time. Each iteration checks the lease before it
 * handles the event, because the lease may have expired during a pause (SIGSTOP or a system
 * suspend).
 */
final class CommandSupervisor {

  /** Java, like a shell, reports death by signal N as this exit code plus N. */
  private static final int SIGNAL_BASE = 128;

  private static final int SIGNAL_MAX = 31;
  private static final int SIGPIPE = 13;

  /**
   * How long to wait for the CLI's own TERM handler after the command has ended. A TERM sent to the
   * whole process group can end the command before that handler has run.
   */
  private static final Duration TERM_HANDLER_WAIT = Duration.ofMillis(200);

  private static final Duration SURVIVOR_WARNING_DELAY = Duration.ofSeconds(5);
  private static final Duration SLOW_SCAN_INTERVAL = Duration.ofSeconds(1);
  private static final Duration FAST_SCAN_INTERVAL = Duration.ofMillis(20);

  private final Lease lease;
  private final ChildCommand command;
  private final SignalRelay relay;
  private final LeaseMonitor monitor;
  private final BlockingQueue<RunEvent> events;
  private final Notices notices;
  private final Duration killAfter;
  private boolean termForwarded;
  private boolean termSent;
  private long termSentNanos;
  private boolean killSent;
  private long killSentNanos;
  private boolean survivorsReported;
  private RunEvent.@Nullable CommandEnded commandEnded;
  private long endedNanos;

  CommandSupervisor(
      Lease lease,
      ChildCommand command,
      LeaseMonitor monitor,
      BlockingQueue<RunEvent> events,
      Notices notices,
      Duration killAfter) {
    this.lease = lease;
    this.command = command;
    this.relay = command.relay();
    this.monitor = monitor;
    this.events = events;
    this.notices = notices;
    this.killAfter = killAfter;
  }

  /** Supervises the command until it ends, releases the lock, and returns the exit code. */
  int superviseAndRelease() throws InterruptedException {
    CountDownLatch supervisionEnded = new CountDownLatch(1);
    lease.onLost(() -> reportLossAndAwaitExit(supervisionEnded));
    command.onEnd(code -> events.add(new RunEvent.CommandEnded(code)));
    int exitCode;
    try {
      exitCode = supervise();
    } catch (InterruptedException | RuntimeException | Error failure) {
      command.abort(); // The caller then releases the lock.
      throw failure;
    } finally {
      supervisionEnded.countDown();
    }
    notices.commandEnded(lease.name(), exitCode);
    return release(exitCode);
  }

  private int supervise() throws InterruptedException {
    while (true) {
      RunEvent event = nextEvent();
      enforceLease();
      if (event instanceof RunEvent.CommandEnded end) {
        commandEnded = end;
        endedNanos = System.nanoTime();
      } else if (event instanceof RunEvent.Signalled s && s.signal() != Signal.CONT) {
        relay.add(s.signal(), System.nanoTime());
      }
      relay.deliver(System.nanoTime(), this::handleSignal);
      if (commandEnded != null
          && endedBySignal(commandEnded.exitCode())
          && hasElapsed(TERM_HANDLER_WAIT, endedNanos)) {
        terminate(relay.scopeOf(Signal.TERM, endedNanos));
      }
      if (killSent || descendantsOutlivedStopTimeout()) {
        kill();
      }
      command.scanDescendants();
      if (commandEnded != null && mayRelease(commandEnded.exitCode())) {
        return commandEnded.exitCode();
      }
      // Stop waiting for processes that survived KILL once the store has freed the lock. A revoked
      // lease is not freed until we release it.
      if (survivorsReported
          && lease.lossReason().filter(reason -> reason != LossReason.REVOKED).isPresent()) {
        return ExitCode.LOST.code();
      }
    }
  }

  /**
   * Whether a signal ended the command. SIGPIPE is excluded, because a pipeline into {@code head}
   * normally ends with it.
   */
  private static boolean endedBySignal(int exitCode) {
    int signal = exitCode - SIGNAL_BASE;
    return signal > 0 && signal <= SIGNAL_MAX && signal != SIGPIPE;
  }

  /** Whether {@code --kill-after} has passed since both the TERM and the command's exit. */
  private boolean descendantsOutlivedStopTimeout() {
    return termSent
        && commandEnded != null
        && hasElapsed(killAfter, endedNanos)
        && hasElapsed(killAfter, termSentNanos);
  }

  private boolean mayRelease(int exitCode) {
    if (termSent || endedBySignal(exitCode) || relay.isPending(Signal.TERM)) {
      return command.treeHasEnded();
    }
    // Descendants may outlive a normal exit. If there are any, first wait for a TERM that may still
    // be on its way.
    return command.pids().isEmpty()
        || (hasElapsed(TERM_HANDLER_WAIT, endedNanos) && events.isEmpty());
  }

  /**
   * The loss callback. Blocks until the command has ended, because a revoked lease is released as
   * soon as the callback returns.
   */
  private void reportLossAndAwaitExit(CountDownLatch supervisionEnded) {
    events.add(new RunEvent.LeaseLost());
    try {
      supervisionEnded.await();
    } catch (InterruptedException e) {
      throw new IllegalStateException("Unexpected interrupt", e);
    }
  }

  private @Nullable RunEvent nextEvent() throws InterruptedException {
    long nanos =
        ((commandEnded != null || killSent) && !survivorsReported
                ? FAST_SCAN_INTERVAL
                : SLOW_SCAN_INTERVAL)
            .toNanos();
    nanos = Math.min(nanos, relay.nanosUntilNext(System.nanoTime()));
    if (!killSent) {
      nanos = Math.min(nanos, monitor.nanosUntilNextCheck(System.nanoTime()));
    }
    return events.poll(nanos, TimeUnit.NANOSECONDS);
  }

  private void enforceLease() {
    if (killSent) {
      return;
    }
    long nowNanos = System.nanoTime();
    switch (monitor.check(nowNanos)) {
      case TERMINATE -> {
        terminate(relay.scopeOf(Signal.TERM, nowNanos));
        notices.lockLostOrExpiring(lease.name(), lease.lossReason(), monitor.untilKill(nowNanos));
        enforceLease(); // KILL may be due at once.
      }
      case KILL -> kill();
      case NONE, WAIT -> {}
    }
  }

  private void handleSignal(Signal signal, SignalScope scope) {
    if (signal == Signal.TERM) {
      if (termForwarded || monitor.isTerminating()) {
        kill();
      } else {
        termForwarded = true;
        terminate(scope);
      }
    } else {
      command.signal(signal, scope);
    }
  }

  private void terminate(SignalScope scope) {
    if (!termSent) {
      termSent = true;
      termSentNanos = System.nanoTime();
      command.terminate(scope);
    }
  }

  private void kill() {
    command.kill();
    if (!killSent) {
      killSent = true;
      killSentNanos = System.nanoTime();
    } else if (!survivorsReported && hasElapsed(SURVIVOR_WARNING_DELAY, killSentNanos)) {
      survivorsReported = true;
      notices.log(
          System.Logger.Level.WARNING,
          "waiting for processes of the command that KILL did not end: " + command.pids());
    }
  }

  private static boolean hasElapsed(Duration time, long sinceNanos) {
    return System.nanoTime() - sinceNanos >= time.toNanos();
  }

  private int release(int commandCode) {
    boolean lost = monitor.isTerminating();
    try {
      lease.close();
      notices.released(lease.name());
    } catch (LockLostException e) {
      if (!lost) {
        notices.failed(lease.name(), ExitCode.LOST.code(), String.valueOf(e.getMessage()));
      }
      lost = true;
    } catch (ReleaseUnknownException e) {
      notices.releaseUnknown(lease.name(), String.valueOf(e.getMessage()));
    }
    return lost ? ExitCode.LOST.code() : commandCode;
  }
}
