package dev.holdfast.engine.multilock;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.UncloseableLease;
import dev.holdfast.engine.session.CallbackFutures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The lease of a multi-lock, which combines the leases of its member locks. It is held while all of
 * them are, and releases them together.
 */
final class MultiLease implements Lease {

  private final String name;
  private final List<LeaseHandle> leases;
  // Written on first use, by any thread. Threads that race build equal maps.
  private volatile @Nullable Map<String, List<LeaseHandle>> leasesByName;

  MultiLease(String name, List<LeaseHandle> leases) {
    this.name = name;
    this.leases = List.copyOf(leases);
  }

  @Override
  public String name() {
    return name;
  }

  @Override
  public long fencingToken() {
    throw new UnsupportedOperationException(
        "A multi-lock has one fencing token per member: call fencingToken(lockName) "
            + "with one of "
            + name);
  }

  @Override
  public long fencingToken(String lockName) {
    List<LeaseHandle> named = leasesByName().getOrDefault(lockName, List.of());
    if (named.size() != 1) {
      throw new IllegalArgumentException(
          "This lease holds "
              + (named.isEmpty() ? "no lock" : "locks of several clients")
              + " named '"
              + lockName
              + "'; it holds "
              + name);
    }
    return named.get(0).fencingToken();
  }

  private Map<String, List<LeaseHandle>> leasesByName() {
    Map<String, List<LeaseHandle>> index = leasesByName;
    if (index == null) {
      index = leases.stream().collect(Collectors.groupingBy(LeaseHandle::name));
      leasesByName = index;
    }
    return index;
  }

  @Override
  public List<Lease> members() {
    return leases.stream().map(UncloseableLease::ofMember).toList();
  }

  @Override
  public boolean isHeld() {
    return leases.stream().allMatch(Lease::isHeld);
  }

  @Override
  public Duration remaining() {
    return firstToExpire().remaining();
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    // Delegate, so that the exception names the member lock whose lease has ended or will end
    // first.
    firstToExpire().requireRemaining(atLeast);
  }

  private Lease firstToExpire() {
    return Collections.min(leases, Comparator.comparing(Lease::remaining));
  }

  @Override
  public void onLost(Runnable listener) {
    Objects.requireNonNull(listener, "listener");
    AtomicBoolean notified = new AtomicBoolean();
    Runnable once =
        () -> {
          if (notified.compareAndSet(false, true)) {
            listener.run();
          }
        };
    leases.forEach(lease -> lease.onLost(once));
  }

  @Override
  public Optional<LossReason> lossReason() {
    return leases.stream().flatMap(lease -> lease.lossReason().stream()).findFirst();
  }

  @Override
  public boolean closeAfter(Duration time) {
    // Not allMatch, which would stop early: every member must get the deadline.
    return leases.stream().filter(lease -> lease.closeAfter(time)).count() == leases.size();
  }

  @Override
  public boolean holdAtLeast(Duration minimum) {
    throw new UnsupportedOperationException(
        "The minimum hold time of a multi-lock's lease cannot be changed");
  }

  @Override
  public void close() {
    List<Runnable> releaseWaits = new ArrayList<>();
    for (int i = leases.size() - 1; i >= 0; i--) {
      releaseWaits.add(leases.get(i).startBlockingClose());
    }
    MultiRelease.awaitAll(releaseWaits);
  }

  @Override
  public CompletableFuture<Void> closeAsync() {
    List<CompletableFuture<Void>> releases = new ArrayList<>();
    for (int i = leases.size() - 1; i >= 0; i--) {
      releases.add(leases.get(i).startAsyncClose());
    }
    return CallbackFutures.ofRelease(
        MultiRelease.awaitAllAsync(releases), leases.get(0).callbacks());
  }

  /** Releases the members without their minimum hold times, and without awaiting confirmation. */
  void discard() {
    leases.forEach(LeaseHandle::discard);
  }

  @Override
  public String toString() {
    return "Lease[" + name + (isHeld() ? ", held]" : ", over]");
  }
}
