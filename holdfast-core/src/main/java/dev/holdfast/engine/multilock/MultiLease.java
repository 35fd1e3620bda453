package dev.holdfast.engine.multilock;

import dev.holdfast.Lease;
import dev.holdfast.engine.lease.LeaseHandle;
import dev.holdfast.engine.lease.UncloseableLease;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.store.support.LeaseGroup;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The lease of a multi-lock, which combines the leases of its member locks. It is held while all of
 * them are, and releases them together.
 */
final class MultiLease implements LeaseGroup {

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
  public List<LeaseHandle> leases() {
    return leases;
  }

  @Override
  public List<LeaseHandle> leasesNamed(String lockName) {
    Map<String, List<LeaseHandle>> index = leasesByName;
    if (index == null) {
      index = leases.stream().collect(Collectors.groupingBy(LeaseHandle::name));
      leasesByName = index;
    }
    return index.getOrDefault(lockName, List.of());
  }

  @Override
  public List<Lease> members() {
    return leases.stream().map(UncloseableLease::ofMember).toList();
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
