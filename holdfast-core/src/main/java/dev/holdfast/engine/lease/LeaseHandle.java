package dev.holdfast.engine.lease;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LeaseExtension;
import dev.holdfast.engine.queue.LeaseKeeper;
import dev.holdfast.engine.queue.MinimumHold;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.engine.session.Callbacks;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReferenceFieldUpdater;
import org.jspecify.annotations.Nullable;

/** A lease as the application sees it: any thread may use and close it. */
public final class LeaseHandle implements Lease, StoreLease, ManagedLease {

  private static final AtomicReferenceFieldUpdater<LeaseHandle, @Nullable CloseDeadline>
      CLOSE_DEADLINE =
          AtomicReferenceFieldUpdater.newUpdater(
              LeaseHandle.class, CloseDeadline.class, "closeDeadline");

  private final LeaseServices client;
  private final EngineLease lease;

  // The close scheduled by closeAfter; null if there is none. Written atomically; the thread that
  // sets CLOSED releases the lease.
  private volatile @Nullable CloseDeadline closeDeadline;

  public LeaseHandle(LeaseServices client, EngineLease lease) {
    this.client = client;
    this.lease = lease;
  }

  @Override
  public String name() {
    return lease.queue().resource().name();
  }

  @Override
  public long fencingToken() {
    return lease.token();
  }

  @Override
  public boolean isHeld() {
    long nowNanos = client.nanos();
    return lease.held(nowNanos) && CloseDeadline.remainingNanos(closeDeadline, nowNanos) > 0;
  }

  @Override
  public Duration remaining() {
    Duration untilClose =
        Duration.ofNanos(CloseDeadline.remainingNanos(closeDeadline, client.nanos()));
    Duration remaining = RemainingValidity.remaining(client, lease);
    return untilClose.compareTo(remaining) < 0 ? untilClose : remaining;
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    RemainingValidity.require(client, lease, "Lease of '", remaining(), atLeast);
  }

  @Override
  public void onLost(Runnable listener) {
    lease.onLost(Objects.requireNonNull(listener, "listener"), callbacks());
  }

  @Override
  public Optional<LossReason> lossReason() {
    return Optional.ofNullable(lease.lossReason());
  }

  @Override
  public boolean closeAfter(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException(
          "A lease can't be closed in the past: " + DurationText.of(time));
    }
    long nanos = Waits.checkedNanos(time);
    markExposed();
    return !hasEnded() && setDeadline(nanos);
  }

  /**
   * Replaces the deadline; returns false if the handle is closed or its previous deadline has
   * passed.
   */
  private boolean setDeadline(long delayNanos) {
    CloseDeadline next = new CloseDeadline(client.nanos() + delayNanos);
    CloseDeadline previous;
    do {
      previous = closeDeadline;
      if (CloseDeadline.remainingNanos(previous, client.nanos()) == 0) {
        return false;
      }
    } while (!CLOSE_DEADLINE.compareAndSet(this, previous, next));
    if (previous != null) {
      previous.cancel();
    }
    next.timer = client.context().scheduler().schedule(() -> closeByTimer(next), delayNanos);
    if (closeDeadline != next) {
      // Replaced or closed before the timer was published.
      next.cancel();
    }
    lease.cancelWhenEnded(this::cancelDeadline);
    return true;
  }

  private void cancelDeadline() {
    CloseDeadline deadline = closeDeadline;
    if (deadline != null) {
      deadline.cancel();
    }
  }

  /**
   * Marks the handle as closed. Returns true only to the first caller, which must release the
   * lease.
   */
  private boolean markClosed() {
    CloseDeadline previous = CLOSE_DEADLINE.getAndSet(this, CloseDeadline.CLOSED);
    if (previous != null) {
      previous.cancel();
    }
    // Losing the lease cancels the closeAfter timer. If its deadline has passed by now, treat the
    // handle as already closed, as if the timer had fired.
    return lease.lossReason() == null
        ? previous != CloseDeadline.CLOSED
        : CloseDeadline.remainingNanos(previous, client.nanos()) > 0;
  }

  private boolean closeByCaller() {
    boolean first = markClosed();
    if (first) {
      LeaseRelease.notifyObserver(client, lease);
    }
    return first;
  }

  /** Runs on the timer and does not block. A loss is reported to listeners. */
  private void closeByTimer(CloseDeadline due) {
    if (CLOSE_DEADLINE.compareAndSet(this, due, CloseDeadline.CLOSED)) {
      var _ =
          lease
              .queue()
              .release(lease)
              .thenCompose(outcome -> LeaseRelease.reportAsync(client, lease, outcome));
    }
  }

  @Override
  public void close() {
    if (closeByCaller()) {
      lease.queue().yieldToPreviousHolder();
      LeaseRelease.await(client, lease, lease.queue().release(lease), LeaseRelease.TIMEOUT_NANOS);
    }
  }

  @Override
  public CompletableFuture<Void> closeAsync() {
    return CallbackFutures.ofRelease(startAsyncClose(), callbacks());
  }

  /**
   * Like {@link #closeAsync}, but completes on a store or timer thread instead of the callback
   * executor.
   */
  public CompletableFuture<Void> startAsyncClose() {
    return closeByCaller()
        ? LeaseRelease.start(client, lease)
        : CompletableFuture.completedFuture(null);
  }

  public Callbacks callbacks() {
    return client.context().callbacks();
  }

  @Override
  public Optional<OwnRequest> ownRequest() {
    return lease.queue().exposeRequest(lease);
  }

  @Override
  public CompletionStage<Optional<Confirmation>> confirm() {
    OwnRequest request = ownRequest().orElse(null);
    if (request == null) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    LockStore store = client.context().store();
    return request
        .isGranted()
        .thenCompose(granted ->
            granted
                ? store
                    .highestSequence()
                    .thenApply(highest -> Token.of(Math.max(1, highest), Token.HANDOFFS_MAX))
                    .thenApply(token -> Optional.of(new Confirmation(store.location(), token)))
                : CompletableFuture.completedFuture(Optional.empty()));
  }

  @Override
  public Runnable startVerification() {
    return new LeaseVerification(client, lease, this)::await;
  }

  @Override
  public Object grantAttachment(Object initial) {
    return lease.grantAttachment(initial);
  }

  @Override
  public boolean isReleased() {
    return lease.lossReason() == null ? lease.units() == 0 : lease.hasExpiredAsExpected();
  }

  @Override
  public long raiseTarget(long known) {
    return client.tokenClock().raiseTarget(known);
  }

  @Override
  public boolean isExclusive() {
    return lease.exclusive();
  }

  @Override
  public String storeAddress() {
    return client.context().store().address();
  }

  @Override
  public String storeLocation() {
    return client.context().store().location();
  }

  @Override
  public void releaseInBackgroundWhen(CompletionStage<?> blocked) {
    lease.setReleaseBlocked(blocked.toCompletableFuture());
  }

  @Override
  public void markThreadOwned() {
    lease.markThreadOwned();
  }

  @Override
  public void extend(Duration leaseTime) {
    var _ = LeaseExtension.start(lease, Waits.checkedLeaseTime(leaseTime)).await();
  }

  @Override
  public void keepFor(Duration time) {
    LeaseKeeper.keepFor(lease, time);
  }

  @Override
  public void expectExpiry() {
    LeaseKeeper.expectExpiry(lease);
  }

  @Override
  public Optional<Duration> expiredLeaseTime() {
    return lease.expiredLeaseTime();
  }

  @Override
  public void limitKeeping(Duration time) {
    LeaseKeeper.limit(lease, time);
  }

  @Override
  public long acquiredNanos() {
    return lease.acquiredNanos();
  }

  @Override
  public boolean hasLeaseTimeEnded() {
    return lease.hasLeaseTimeEnded(client.nanos());
  }

  @Override
  public void markExposed() {
    lease.markExposed();
  }

  @Override
  public Optional<Duration> leaseTimeLeft() {
    long nanos = lease.untilDeadlineNanos(client.nanos());
    return nanos == Long.MAX_VALUE
        ? Optional.empty()
        : Optional.of(Duration.ofNanos(Math.max(0, nanos)));
  }

  @Override
  public Lease uncloseable() {
    return UncloseableLease.ofThread(this);
  }

  @Override
  public String storeKind() {
    return client.context().store().kind();
  }

  @Override
  public boolean holdAtLeast(Duration minimum) {
    return client.minimumHoldWriter().replace(lease, minimum);
  }

  @Override
  public Runnable startBlockingClose() {
    if (!closeByCaller()) {
      return () -> {};
    }
    long startNanos = client.nanos();
    CompletableFuture<ReleaseOutcome> release = lease.queue().release(lease);
    return () -> LeaseRelease.awaitOneOfMany(client, lease, release, startNanos);
  }

  /**
   * Whether the lease was released, lost or has expired. After a possible system suspend, {@link
   * #isHeld} is false until the store confirms the lease, but the lease has not ended.
   */
  public boolean hasEnded() {
    return lease.remainingNanos(client.nanos()) == 0;
  }

  /** Releases the lease and removes its minimum hold time, without awaiting confirmation. */
  public void discard() {
    if (markClosed()) {
      MinimumHold.discard(lease);
      var _ = lease.queue().release(lease);
    }
  }

  @Override
  public String toString() {
    return "Lease[" + name() + ", token " + fencingToken() + (isHeld() ? ", held]" : ", over]");
  }
}
