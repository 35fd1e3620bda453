package dev.holdfast.engine.lease;

import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.BatchRequest;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A non-blocking acquisition. Its future completes on whichever thread ends the wait, often a store
 * or timer thread, so application code must not be chained to it directly.
 */
public final class PendingAcquisition extends Acquisition {

  // Completed with no mutex held.
  private final CompletableFuture<Waiter> ended = new CompletableFuture<>();
  private final TimerSlot timer;
  private final Waiter waiter;
  // Written once, by start().
  private volatile @Nullable LocalQueue queue;

  public PendingAcquisition(LeaseServices client, ResourceId resource, AcquireSpec spec) {
    super(client, resource, spec);
    this.timer = new TimerSlot(client.context().waitTimer());
    this.waiter = Waiter.withCallback(spec, this::onWaiterEnded);
  }

  /**
   * Starts the acquisition. Called once.
   *
   * @return completes with the waiter once it is granted, not acquired, failed or withdrawn
   * @throws dev.holdfast.ClientClosedException if the client is closed
   */
  public CompletableFuture<Waiter> start() {
    LocalQueue localQueue = enqueue();
    queue = localQueue;
    scheduleDeadline(localQueue);
    return ended;
  }

  private void scheduleDeadline(LocalQueue localQueue) {
    if (waiter.state() == Waiter.State.WAITING) {
      timer.schedule(
          () -> {
            onDeadline(localQueue);
            scheduleDeadline(localQueue);
          },
          remainingNanos());
    }
  }

  @Override
  Waiter waiter() {
    return waiter;
  }

  /** Cancels the request; false if it has not started or has already ended. */
  public boolean withdraw() {
    LocalQueue localQueue = queue;
    if (localQueue == null || !localQueue.withdraw(waiter)) {
      return false;
    }
    onWaiterEnded();
    return true;
  }

  private void onWaiterEnded() {
    BatchRequest.Part batchPart = spec.batchPart();
    if (batchPart != null) {
      batchPart.leave();
    }
    timer.close();
    CompletableFuture<?> withdrawal = waiter.pendingWithdrawal();
    if (withdrawal == null) {
      ended.complete(waiter);
    } else {
      var _ =
          Rollback.whenDoneOrTimedOut(client, withdrawal, Rollback.WITHDRAWAL_TIMEOUT_NANOS)
              .thenRun(() -> ended.complete(waiter));
    }
  }
}
