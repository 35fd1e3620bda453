package dev.holdfast.engine.partition;

import dev.holdfast.Lease;
import dev.holdfast.Partition;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.UncloseableLease;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalRevocation;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import org.jspecify.annotations.Nullable;

/** The worker's time under one lease of a partition. Thread-safe. */
final class WorkerRun implements Partition {

  private static final Duration REPEAT_DELAY = Duration.ofSeconds(1);

  private final MemberContext context;
  private final int index;
  private final EngineLease granted;
  private final LeaseHandle lease;
  private final Lease exposedLease;
  private final LeaseHandle memberEntry;
  private final Thread thread;

  private final CompletableFuture<Boolean> stopRequested = new CompletableFuture<>();
  private final CompletableFuture<Boolean> returned = new CompletableFuture<>();
  private final Set<CountDownLatch> sleepers = ConcurrentHashMap.newKeySet();

  WorkerRun(
      MemberContext context,
      int index,
      EngineLease granted,
      LeaseHandle memberEntry,
      Thread thread) {
    this.context = context;
    this.index = index;
    this.granted = granted;
    this.lease = new LeaseHandle(context.client(), granted);
    this.exposedLease =
        new UncloseableLease(lease, "belongs to a partition: it is released when the worker ends");
    this.memberEntry = memberEntry;
    this.thread = thread;
    lease.markThreadOwned();
    lease.onLost(this::onLost);
  }

  /** Runs on the callback executor. */
  private void onLost() {
    stop();
    context.delayRevocation(lease, returned);
  }

  /** Runs on the worker's thread. Returns the worker's failure, if any. */
  @Nullable Throwable work() {
    try {
      while (isActive()) {
        context.worker().run(this);
        // A worker may restore an interrupt that it has handled.
        Thread.interrupted();
        sleep(REPEAT_DELAY);
      }
      return null;
    } catch (Throwable failure) {
      return isOwnFailure(failure) ? failure : null;
    }
  }

  /** A lost lease and our interrupt are reported already, and are no fault of the worker. */
  private boolean isOwnFailure(Throwable failure) {
    return lease.isHeld() && !(failure instanceof InterruptedException && stopRequested.isDone());
  }

  /**
   * Releases the lease, once the worker has returned. Completes normally on any thread: the client
   * logs a loss, and retries an unconfirmed release.
   */
  CompletableFuture<?> release() {
    returned.complete(true);
    stop();
    return lease.startAsyncClose().handle((done, failure) -> true);
  }

  void stop() {
    if (stopRequested.complete(true)) {
      sleepers.forEach(CountDownLatch::countDown);
    }
  }

  /** Stops the worker, and makes guards reject its lease. The release still waits for it. */
  void revoke() {
    stop();
    if (!lease.hasEnded()) {
      var _ = LocalRevocation.revoke(granted, /* force= */ false);
    }
  }

  /** Never blocks. */
  void interrupt() {
    if (!hasReturned()) {
      context.client().context().callbacks().interrupts().request(thread).run();
    }
  }

  /** Completes on any thread, when the partition ceases to be active. */
  CompletableFuture<?> stopRequested() {
    return stopRequested;
  }

  /** Completes on the worker's thread. */
  CompletableFuture<?> returned() {
    return returned;
  }

  boolean hasReturned() {
    return returned.isDone();
  }

  Thread thread() {
    return thread;
  }

  @Override
  public int index() {
    return index;
  }

  @Override
  public int count() {
    return context.count();
  }

  @Override
  public Lease lease() {
    return exposedLease;
  }

  @Override
  public boolean isActive() {
    if (!lease.isHeld() || !memberEntry.isHeld() || context.client().closed()) {
      stop();
    }
    return !stopRequested.isDone();
  }

  @Override
  public void sleep(Duration time) throws InterruptedException {
    long nanos = Waits.checkedNanos(time);
    CountDownLatch over = new CountDownLatch(1);
    sleepers.add(over);
    Scheduler.Timer timer = context.client().context().waitTimer().schedule(over::countDown, nanos);
    try {
      if (isActive()) {
        over.await();
      }
    } finally {
      timer.cancel();
      sleepers.remove(over);
    }
  }

  @Override
  public String toString() {
    return "Partition[" + index + " of '" + context.group() + "']";
  }
}
