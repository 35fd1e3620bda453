package dev.holdfast.engine.lease;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.store.support.LeaseTimes;
import dev.holdfast.store.support.LeaseView;
import dev.holdfast.store.support.ManagedLease;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Wraps a lease so that the application cannot close it, because a thread or a multi-lock owns it.
 * Immutable.
 *
 * @param lease the wrapped lease
 * @param howToRelease the end of the error message for an attempt to close it
 */
public record UncloseableLease(Lease lease, String howToRelease)
    implements LeaseView, StoreLease, ManagedLease {

  public static Lease ofThread(Lease lease) {
    return new UncloseableLease(lease, "is owned by a thread: release it with unlock()");
  }

  public static Lease ofMember(Lease lease) {
    return new UncloseableLease(lease, "belongs to a multi-lock: close the multi-lock's lease");
  }

  @Override
  public String name() {
    return lease.name();
  }

  @Override
  public long fencingToken() {
    return lease.fencingToken();
  }

  @Override
  public long fencingToken(String lockName) {
    return lease.fencingToken(lockName);
  }

  @Override
  public List<Lease> members() {
    return lease instanceof LeaseHandle ? List.of(this) : lease.members();
  }

  @Override
  public boolean isHeld() {
    return lease.isHeld();
  }

  @Override
  public Duration remaining() {
    return lease.remaining();
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    lease.requireRemaining(atLeast);
  }

  @Override
  public void onLost(Runnable listener) {
    lease.onLost(listener);
  }

  @Override
  public Optional<LossReason> lossReason() {
    return lease.lossReason();
  }

  @Override
  public Optional<OwnRequest> ownRequest() {
    return lease instanceof StoreLease storeLease ? storeLease.ownRequest() : Optional.empty();
  }

  @Override
  public CompletionStage<Optional<Confirmation>> confirm() {
    return lease instanceof StoreLease storeLease
        ? storeLease.confirm()
        : CompletableFuture.failedFuture(new UnsupportedOperationException());
  }

  @Override
  public Runnable startVerification() {
    return lease instanceof StoreLease storeLease
        ? storeLease.startVerification()
        : () -> lease.requireRemaining(Duration.ZERO);
  }

  @Override
  public Object grantAttachment(Object initial) {
    return lease instanceof StoreLease storeLease ? storeLease.grantAttachment(initial) : initial;
  }

  @Override
  public boolean isReleased() {
    return lease instanceof StoreLease storeLease && storeLease.isReleased();
  }

  @Override
  public long raiseTarget(long known) {
    return lease instanceof StoreLease storeLease ? storeLease.raiseTarget(known) : known;
  }

  @Override
  public boolean isExclusive() {
    return !(lease instanceof StoreLease storeLease) || storeLease.isExclusive();
  }

  @Override
  public String storeKind() {
    return lease instanceof StoreLease storeLease ? storeLease.storeKind() : "";
  }

  @Override
  public String storeAddress() {
    return lease instanceof StoreLease storeLease ? storeLease.storeAddress() : "";
  }

  @Override
  public String storeLocation() {
    return lease instanceof StoreLease storeLease ? storeLease.storeLocation() : "";
  }

  @Override
  public void releaseInBackgroundWhen(CompletionStage<?> blocked) {
    if (lease instanceof StoreLease storeLease) {
      storeLease.releaseInBackgroundWhen(blocked);
    }
  }

  @Override
  public void markThreadOwned() {
    if (lease instanceof StoreLease storeLease) {
      storeLease.markThreadOwned();
    }
  }

  @Override
  public void extend(Duration leaseTime) {
    ((ManagedLease) lease).extend(leaseTime);
  }

  @Override
  public void keepFor(Duration time) {
    ((ManagedLease) lease).keepFor(time);
  }

  @Override
  public void expectExpiry() {
    ((ManagedLease) lease).expectExpiry();
  }

  @Override
  public Optional<Duration> expiredLeaseTime() {
    return LeaseTimes.expired(lease, name());
  }

  @Override
  public void limitKeeping(Duration time) {
    ((ManagedLease) lease).limitKeeping(time);
  }

  @Override
  public long acquiredNanos() {
    return ((ManagedLease) lease).acquiredNanos();
  }

  @Override
  public boolean hasLeaseTimeEnded() {
    return ((ManagedLease) lease).hasLeaseTimeEnded();
  }

  @Override
  public void markExposed() {
    ((ManagedLease) lease).markExposed();
  }

  @Override
  public Optional<Duration> leaseTimeLeft() {
    return ((ManagedLease) lease).leaseTimeLeft();
  }

  @Override
  public Lease uncloseable() {
    return ofThread(lease);
  }

  @Override
  public Runnable startBlockingClose() {
    return ((ManagedLease) lease).startBlockingClose();
  }

  @Override
  public String toString() {
    return lease.toString();
  }
}
