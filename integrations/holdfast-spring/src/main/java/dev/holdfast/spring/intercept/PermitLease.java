package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.store.support.KeepableLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Adapts a permit to {@link Lease}, so that {@code @Locked} calls can track and release it like a
 * lock. It has no members and no fencing token. The annotated method never sees it.
 */
record PermitLease(Permits permit, long acquiredNanos)
    implements Lease, KeepableLease, CommitsUnderLock.Permit {

  PermitLease(Permits permit) {
    this(permit, System.nanoTime());
  }

  @Override
  public String name() {
    return permit.name();
  }

  @Override
  public long fencingToken() {
    throw new UnsupportedOperationException("A permit has no fencing token");
  }

  @Override
  public List<Lease> members() {
    return List.of();
  }

  @Override
  public boolean isHeld() {
    return permit.isHeld();
  }

  @Override
  public Duration remaining() {
    return permit.remaining();
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    permit.requireRemaining(atLeast);
  }

  @Override
  public void onLost(Runnable listener) {
    permit.onLost(listener);
  }

  @Override
  public Optional<LossReason> lossReason() {
    return permit.lossReason();
  }

  @Override
  public boolean closeAfter(Duration time) {
    throw new UnsupportedOperationException("The release of a permit cannot be delayed");
  }

  @Override
  public boolean holdAtLeast(Duration minimum) {
    throw new UnsupportedOperationException("A permit has no minimum hold time");
  }

  @Override
  public void keepFor(Duration time) {
    if (permit instanceof KeepableLease keepable) {
      keepable.keepFor(time);
    }
  }

  @Override
  public void expectExpiry() {
    if (permit instanceof KeepableLease keepable) {
      keepable.expectExpiry();
    }
  }

  @Override
  public Optional<Duration> expiredLeaseTime() {
    return permit instanceof KeepableLease keepable
        ? keepable.expiredLeaseTime()
        : Optional.empty();
  }

  @Override
  public void limitKeeping(Duration time) {
    if (permit instanceof KeepableLease keepable) {
      keepable.limitKeeping(time);
    }
  }

  @Override
  public void close() {
    permit.close();
  }

  @Override
  public CompletableFuture<Void> closeAsync() {
    return permit.closeAsync();
  }
}
