package dev.holdfast.engine.partition;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.ClientClosedException;
import dev.holdfast.HoldfastException;
import dev.holdfast.engine.lease.PendingAcquisition;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LockOptions;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One attempt to acquire a fair lock, which reports on the loop. Confined to the loop. */
final class LockRequest {

  private final MemberContext context;
  private final PendingAcquisition acquisition;
  private final CompletableFuture<Boolean> undone = new CompletableFuture<>();
  private boolean cancelled;
  private boolean ended;

  /**
   * Describes the request.
   *
   * @param holder the thread that operators see, and that a shutdown treats as the holder
   */
  LockRequest(
      MemberContext context, String name, int units, String note, long waitNanos, Thread holder) {
    this.context = context;
    // Without the client's defaults: these leases are meant to be long, and must not be cached.
    LockOptions options = LockOptions.NONE.withFair(true).withNote(note);
    AcquireSpec spec =
        new AcquireSpec(
            units,
            waitNanos,
            context.nanos() + waitNanos,
            options,
            /* owner= */ null,
            holder,
            holder.getName(),
            /* batchPart= */ null,
            /* site= */ null);
    this.acquisition =
        new PendingAcquisition(context.client(), new ResourceId(ResourceKind.LOCK, name), spec);
  }

  /**
   * Sends the request. Unless it is cancelled, one of the actions runs later.
   *
   * @param onFailure receives null if the lock stayed busy
   */
  void start(Consumer<EngineLease> onGranted, Consumer<@Nullable HoldfastException> onFailure) {
    try {
      var _ =
          acquisition
              .start()
              .thenAcceptAsync(waiter -> onEnded(waiter, onGranted, onFailure), context.loop());
    } catch (ClientClosedException closing) {
      // The member is being closed too.
      ended = true;
      undone.complete(true);
    }
  }

  private void onEnded(
      Waiter waiter,
      Consumer<EngineLease> onGranted,
      Consumer<@Nullable HoldfastException> onFailure) {
    ended = true;
    boolean granted = waiter.state() == Waiter.State.GRANTED;
    if (granted && cancelled) {
      var _ = acquisition.rollBack(AcquireOutcome.CANCELLED);
      undone.complete(true);
      return;
    }
    acquisition.report();
    undone.complete(true);
    if (granted) {
      onGranted.accept(waiter.lease());
    } else if (!cancelled && !(waiter.failure() instanceof ClientClosedException)) {
      onFailure.accept(waiter.failure());
    }
  }

  /** Withdraws the request, and releases a grant that races with that. Completes on the loop. */
  CompletableFuture<?> cancel() {
    cancelled = true;
    if (!ended) {
      acquisition.withdraw();
    }
    return undone;
  }
}
