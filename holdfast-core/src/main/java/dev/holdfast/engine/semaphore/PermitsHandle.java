package dev.holdfast.engine.semaphore;

import dev.holdfast.LossReason;
import dev.holdfast.NotHeldException;
import dev.holdfast.Permits;
import dev.holdfast.engine.lease.LeaseRelease;
import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lease.RemainingValidity;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LeaseKeeper;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.store.support.KeepableLease;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The permits that one acquisition obtained from a semaphore. Any thread may use and release them.
 */
final class PermitsHandle implements Permits, KeepableLease {

  private final LeaseServices client;
  private final EngineLease lease;
  private final AtomicBoolean closed = new AtomicBoolean();

  PermitsHandle(LeaseServices client, EngineLease lease) {
    this.client = client;
    this.lease = lease;
  }

  @Override
  public String name() {
    return lease.queue().resource().name();
  }

  @Override
  public int count() {
    return lease.units();
  }

  @Override
  public boolean isHeld() {
    return lease.held(client.nanos());
  }

  @Override
  public Duration remaining() {
    return RemainingValidity.remaining(client, lease);
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    RemainingValidity.require(client, lease, "Permits of '", remaining(), atLeast);
  }

  @Override
  public void onLost(Runnable listener) {
    lease.onLost(Objects.requireNonNull(listener, "listener"), client.context().callbacks());
  }

  @Override
  public Optional<LossReason> lossReason() {
    return Optional.ofNullable(lease.lossReason());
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
  public void close() {
    if (closed.compareAndSet(false, true)) {
      releaseAll();
    }
  }

  @Override
  public CompletableFuture<Void> closeAsync() {
    return closed.compareAndSet(false, true)
        ? CallbackFutures.ofRelease(LeaseRelease.start(client, lease), client.context().callbacks())
        : CompletableFuture.completedFuture(null);
  }

  @Override
  public void release() {
    if (!closed.compareAndSet(false, true)) {
      throw notHeld("all were already released");
    }
    releaseAll();
  }

  private void releaseAll() {
    LeaseRelease.await(client, lease, lease.queue().release(lease), LeaseRelease.TIMEOUT_NANOS);
  }

  @Override
  public void release(int permits) {
    if (permits < 1) {
      throw new IllegalArgumentException(
          "The number of permits to release must be positive: " + permits);
    }
    if (closed.get()) {
      throw notHeld("all were already released");
    }
    CompletableFuture<ReleaseOutcome> release = lease.queue().release(lease, permits);
    if (release == null) {
      throw notHeld("cannot release " + permits + " while holding " + lease.units());
    }
    if (lease.units() == 0 || lease.lossReason() != null) {
      closed.set(true);
    }
    LeaseRelease.await(client, lease, release, LeaseRelease.TIMEOUT_NANOS);
  }

  private NotHeldException notHeld(String detail) {
    return new NotHeldException(
        LeaseRelease.messagePrefix(lease.queue().resource())
            + ": "
            + detail
            + ". Nothing was changed. Release each permit once; close() may be called again.",
        name(),
        client.store());
  }

  @Override
  public String toString() {
    return "Permits[" + count() + " of " + name() + (isHeld() ? ", held]" : ", over]");
  }
}
