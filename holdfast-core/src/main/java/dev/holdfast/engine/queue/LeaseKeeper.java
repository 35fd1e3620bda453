package dev.holdfast.engine.queue;

import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.store.support.BatchExtender;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Repeats a {@link LeaseExtension} whenever a third of the lease time is left, until a target time.
 * It may be a tenth of the lease time early, to join other leases in a round of the {@link
 * ExtensionTimer}. No extension exceeds the lease time, so a holder that stops still loses the lock
 * within it.
 *
 * <p>Guarded by the queue's mutex. The timer starts each extension, and a store or timer thread
 * handles its result. None of them blocks.
 */
public final class LeaseKeeper {

  /** Limits the load to at most 18 extensions a second for each lease. */
  private static final Duration LEASE_TIME_MIN = Duration.ofMillis(100);

  private static final int LEAD_DIVISOR = 3;
  private static final int EARLY_DIVISOR = 10;
  private static final int RETRY_DIVISOR = 10;

  /** Twice the clock margin, by which the last extension falls short of the target. */
  private static final int TOLERANCE_DIVISOR = 50;

  private final EngineLease lease;
  private final QueueServices client;
  private final long leaseNanos;

  private long targetNanos;
  private long limitNanos;
  private boolean extending;
  private Timer timer = () -> {};

  // Belong to the extension in progress, which reads them without the mutex.
  private long stepNanos;
  private BatchExtender.@Nullable Holder holder;

  LeaseKeeper(EngineLease lease, Duration leaseTime) {
    this.lease = lease;
    this.client = lease.queue().client();
    this.leaseNanos = leaseTime.toNanos();
    targetNanos = client.nanos();
    limitNanos = targetNanos + (leaseTime.compareTo(LEASE_TIME_MIN) < 0 ? 0 : Waits.NANOS_MAX);
  }

  /** Sets the target to this time from now. */
  public static void keepFor(EngineLease lease, Duration time) {
    long nanos = Waits.checkedNanos(time);
    change(
        lease,
        keeper -> {
          keeper.targetNanos = keeper.client.nanos() + nanos;
          lease.setExpiryExpected(false);
        });
  }

  /** Ends the extensions. Unless the lease has ended already, its expiry is then no loss. */
  public static void expectExpiry(EngineLease lease) {
    change(
        lease,
        keeper -> {
          keeper.targetNanos = keeper.client.nanos();
          if (lease.remainingNanos(keeper.targetNanos) > 0) {
            lease.setExpiryExpected(true);
          }
        });
  }

  /** Caps this and all later targets at this time from now. */
  public static void limit(EngineLease lease, Duration time) {
    long nanos = Waits.checkedNanos(time);
    change(lease, keeper -> keeper.limitTo(keeper.client.nanos() + nanos));
  }

  private static void change(EngineLease lease, Consumer<LeaseKeeper> change) {
    if (lease.hasLeaseTime()) {
      lease
          .queue()
          .transition(effects -> {
            LeaseKeeper keeper = lease.keeper();
            change.accept(keeper);
            keeper.schedule(0);
          });
    }
  }

  private void limitTo(long atNanos) {
    if (atNanos - limitNanos < 0) {
      limitNanos = atNanos;
    }
  }

  /** How long the next extension lasts; zero if none is needed. */
  private long extensionNanos(long nowNanos) {
    long wantedNanos = Math.min(targetNanos - nowNanos, limitNanos - nowNanos);
    long remainingNanos = lease.untilDeadlineNanos(nowNanos);
    boolean needed =
        lease.isOpen()
            && remainingNanos > 0
            && wantedNanos - remainingNanos > leaseNanos / TOLERANCE_DIVISOR;
    return needed ? Math.min(wantedNanos, leaseNanos) : 0;
  }

  private long untilDueNanos(long nowNanos) {
    return lease.untilDeadlineNanos(nowNanos) - leaseNanos / LEAD_DIVISOR;
  }

  private void schedule(long delayNanosMin) {
    cancel();
    long nowNanos = client.nanos();
    if (!extending && extensionNanos(nowNanos) > 0) {
      long untilDueNanos = untilDueNanos(nowNanos);
      timer =
          client
              .extensionTimer()
              .schedule(
                  this,
                  Math.max(delayNanosMin, untilDueNanos - leaseNanos / EARLY_DIVISOR),
                  Math.max(delayNanosMin, untilDueNanos));
    }
  }

  EngineLease lease() {
    return lease;
  }

  /** Called without the mutex. */
  void onTimer(ExtensionBatches batches) {
    if (lease.queue().read(this::beginStep)) {
      batches.add(this);
    }
  }

  private boolean beginStep() {
    long nowNanos = client.nanos();
    long nanos = extensionNanos(nowNanos);
    // A cancelled timer may still run, and a reentry may have moved the deadline.
    if (extending || nanos == 0 || untilDueNanos(nowNanos) > leaseNanos / EARLY_DIVISOR) {
      schedule(0);
      return false;
    }
    extending = true;
    stepNanos = nanos;
    return true;
  }

  /** The extension in progress, for a batch of the lease's session. Called without the mutex. */
  BatchExtender.Extension extensionFor(BatchExtender store) {
    if (holder == null) {
      holder = store.holder(lease.request().resource(), lease.request().id());
    }
    return new BatchExtender.Extension(holder, stepNanos);
  }

  /** Completes the extension in progress. Called without the mutex. */
  void onStoredInBatch(long sentNanos, int serverChangesAtSend) {
    lease
        .queue()
        .transition(effects -> {
          LeaseExtension.apply(
              HoldAnswer.STORED, lease, sentNanos, Duration.ofNanos(stepNanos), effects);
          LeaseExtension.repeatIfServerChanged(lease, serverChangesAtSend, effects);
          onResult(HoldAnswer.STORED);
        });
  }

  /** Sends the extension in progress as a call of its own. Called without the mutex. */
  void extendAlone() {
    var _ =
        LeaseExtension.startStep(lease, Duration.ofNanos(stepNanos))
            .result()
            .whenComplete((answer, failure) -> lease.queue().transition(_ -> onResult(answer)));
  }

  /** The answer is null after a failure, which is retried for as long as the lease lasts. */
  private void onResult(@Nullable HoldAnswer answer) {
    extending = false;
    schedule(answer == HoldAnswer.STORED ? 0 : leaseNanos / RETRY_DIVISOR);
  }

  void cancel() {
    timer.cancel();
  }
}
