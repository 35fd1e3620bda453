package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.Permits;
import dev.holdfast.spring.held.CommitsUnderLock;
import dev.holdfast.store.support.KeepableLease;
import dev.holdfast.store.support.LeaseView;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Adapts a permit to {@link Lease}, so that {@code @Locked} calls can track and release it like a
 * lock. It has no members and no fencing token. The annotated method never sees it.
 */
record PermitLease(Permits permit, long acquiredNanos)
    implements LeaseView, KeepableLease, CommitsUnderLock.Permit {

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
  public String howToRelease() {
    return "is a permit, which its call releases";
  }

  private Optional<KeepableLease> keepable() {
    return permit instanceof KeepableLease keepable ? Optional.of(keepable) : Optional.empty();
  }

  @Override
  public void keepFor(Duration time) {
    keepable().ifPresent(it -> it.keepFor(time));
  }

  @Override
  public void expectExpiry() {
    keepable().ifPresent(KeepableLease::expectExpiry);
  }

  @Override
  public Optional<Duration> expiredLeaseTime() {
    return keepable().flatMap(KeepableLease::expiredLeaseTime);
  }

  @Override
  public void limitKeeping(Duration time) {
    keepable().ifPresent(it -> it.limitKeeping(time));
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
