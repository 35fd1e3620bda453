package dev.holdfast.cli.run;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.cli.report.Notices;
import dev.holdfast.store.support.PauseWait;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The first phase of {@code holdfast run}: waits until the lock is granted, the request fails, or a
 * signal ends the wait.
 *
 * <pre>
 *  WAITING --granted--> the command is started
 *          --not granted, or store unavailable--> exit
 *          --INT, TERM, HUP, QUIT, ...--> request cancelled --> exit 128 + n
 *          --USR1, USR2, WINCH, CONT--> WAITING (no command to forward them to yet)
 * </pre>
 */
final class LockWait {

  /** How a wait ended. */
  sealed interface Result {}

  /** The lock was acquired. */
  record Granted(Lease lease) implements Result {}

  /** A signal ended the wait. */
  record Stopped(int exitCode) implements Result {}

  /** The request failed. */
  record Failed(Throwable cause) implements Result {}

  private static final Duration NO_TIMEOUT = Duration.ofSeconds(Long.MAX_VALUE);

  private final BlockingQueue<RunEvent> events;
  private final Notices notices;

  LockWait(BlockingQueue<RunEvent> events, Notices notices) {
    this.events = events;
    this.notices = notices;
  }

  Result await(DistributedLock lock, RunOptions options, String store) throws InterruptedException {
    WaitProgress progress =
        new WaitProgress(lock.name(), lock::inspect, events, notices, System.nanoTime());
    Duration wait = options.acquireTimeout().orElse(NO_TIMEOUT);
    PauseWait pause = new PauseWait(System::nanoTime, /* stopped= */ () -> !wait.isZero());
    CompletableFuture<Lease> request = pause.acquireAsync(() -> lock.acquireAsync(wait));
    CompletableFuture<Boolean> _ = request.handle(this::postResult);
    while (true) {
      RunEvent event =
          events.poll(progress.nanosUntilNext(System.nanoTime()), TimeUnit.NANOSECONDS);
      long nowNanos = System.nanoTime();
      progress.tick(nowNanos);
      if (event instanceof RunEvent.Granted granted) {
        Lease lease = granted.lease();
        notices.acquired(lease.name(), lease.fencingToken(), store, progress.waited(nowNanos));
        return new Granted(lease);
      } else if (event instanceof RunEvent.NotGranted notGranted) {
        return new Failed(notGranted.cause());
      } else if (event instanceof RunEvent.Inspected inspected) {
        progress.report(inspected.view(), nowNanos);
      } else if (event instanceof RunEvent.Signalled s && s.signal().abortsLockWait()) {
        request.cancel(false); // The library releases a lock granted during the cancellation.
        var unusedRelease =
            request.thenCompose(Lease::closeAsync); // One that was granted before it.
        return new Stopped(ExitCode.ofSignal(s.signal().number()));
      }
    }
  }

  /** Runs on a library thread. */
  private boolean postResult(@Nullable Lease lease, @Nullable Throwable failure) {
    if (lease != null) {
      return events.add(new RunEvent.Granted(lease));
    }
    Throwable cause = Objects.requireNonNull(failure, "neither lease nor failure");
    @Nullable Throwable wrapped = cause instanceof CompletionException ? cause.getCause() : null;
    return events.add(new RunEvent.NotGranted(wrapped == null ? cause : wrapped));
  }
}
