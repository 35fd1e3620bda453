package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.NotHeldException;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.held.CombinedLease;
import dev.holdfast.spring.partition.WorkerPartition;
import dev.holdfast.spring.template.TemplatePartitions.Plan;
import dev.holdfast.store.support.MemberNames;
import java.time.Duration;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Runs work without a lock, if Holdfast is disabled or in a unit test. It still counts each
 * thread's holds, so that an unlock without one fails as it would with a store.
 */
public final class NoLocking implements Locking {

  private static final String STORE = "none";

  /** Bounds the holds of a thread that lets its locks expire instead of unlocking them. */
  private static final int MAX_HOLDS = 10_000;

  private record Key(String name, Mode mode) {}

  private record Holds(Lease lease, int count) {}

  private final boolean unitTest;

  /** Thread-safe. */
  private final Set<String> busy = ConcurrentHashMap.newKeySet();

  private final AtomicLong lastToken = new AtomicLong();

  @SuppressWarnings("ThreadLocalUsage") // Each template has its own locks.
  private final ThreadLocal<Map<Key, Holds>> holds = ThreadLocal.withInitial(LinkedHashMap::new);

  private NoLocking(boolean unitTest, List<String> busy) {
    this.unitTest = unitTest;
    this.busy.addAll(busy);
  }

  public static Locking disabled() {
    return new NoLocking(false, List.of());
  }

  /** Accepts fenced calls, and finds the given names busy without waiting. */
  public static Locking forTests(List<String> busy) {
    return new NoLocking(true, busy);
  }

  @Override
  public @Nullable Object run(TemplateCall call, LockOptions options) throws Throwable {
    requireFenceable(options.fenced());
    return isFree(call.names, /* required= */ !options.skipIfBusy()) ? call.proceed() : null;
  }

  private void requireFenceable(boolean fenced) {
    if (fenced && !unitTest) {
      throw new LockedDeclarationException("A call cannot be fenced: Holdfast is disabled");
    }
  }

  private boolean isFree(List<String> names, boolean required) {
    String name = names.stream().filter(busy::contains).findFirst().orElse(null);
    if (name != null && required) {
      String message = "Lock '" + name + "' was not acquired: the test has made it busy";
      throw new LockNotAcquiredException(message, name, STORE, null);
    }
    return name == null;
  }

  @Override
  public boolean acquire(TemplateLock lock, Optional<Duration> wait, Optional<Duration> leaseTime) {
    requireFenceable(lock.isFenced());
    if (!isFree(lock.names(), /* required= */ wait.isEmpty())) {
      return false;
    }
    Map<Key, Holds> counts = holds.get();
    for (Key key : keys(lock)) {
      Holds first = new Holds(new UnitTestLease(key.name, lastToken.incrementAndGet()), 1);
      counts.merge(key, first, (old, _) -> new Holds(old.lease, old.count + 1));
    }
    while (counts.size() > MAX_HOLDS) {
      counts.remove(counts.keySet().iterator().next());
    }
    return true;
  }

  @Override
  public void unlock(TemplateLock lock) {
    if (!isHeldByCurrentThread(lock)) {
      String name = MemberNames.join(lock.names());
      throw new NotHeldException("Unlock of '" + name + "': this thread has no hold", name, STORE);
    }
    for (Key key : keys(lock)) {
      holds
          .get()
          .computeIfPresent(
              key, (it, old) -> old.count > 1 ? new Holds(old.lease, old.count - 1) : null);
    }
  }

  @Override
  public boolean isHeldByCurrentThread(TemplateLock lock) {
    return holds.get().keySet().containsAll(keys(lock));
  }

  @Override
  public boolean isLocked(TemplateLock lock) {
    return !isFree(lock.names(), /* required= */ false)
        || (unitTest && isHeldByCurrentThread(lock));
  }

  @Override
  public long holdCount(TemplateLock lock) {
    return holdsOf(lock).stream().mapToInt(Holds::count).min().orElse(0);
  }

  @Override
  public long remainTimeToLive(TemplateLock lock) {
    return isLocked(lock) ? NO_EXPIRY : FREE;
  }

  @Override
  public boolean forceUnlock(TemplateLock lock) {
    boolean own = holds.get().keySet().removeAll(Set.copyOf(keys(lock)));
    return busy.removeAll(lock.names()) || own;
  }

  /** Empty if Holdfast is disabled, because an invented token could pass a real guard. */
  @Override
  public Optional<Lease> currentLease(TemplateLock lock) {
    List<Lease> leases =
        holdsOf(lock).stream().map(Holds::lease).sorted(Comparator.comparing(Lease::name)).toList();
    return unitTest && !leases.isEmpty()
        ? Optional.of(CombinedLease.of(MemberNames.join(lock.names()), leases))
        : Optional.empty();
  }

  /** In a store of its own, this member gets all partitions, and excludes no other instance. */
  @Override
  public Plan plan(TemplatePartitions group, PartitionWorker worker) {
    requireFenceable(group.isFenced());
    String name = group.name();
    return new Plan(
        name,
        () ->
            Objects.requireNonNull(group.members()).privateClient().partitions(name, group.count()),
        partition -> worker.run(WorkerPartition.withoutLease(partition)));
  }

  /** Empty unless the thread holds each of the locks. */
  private List<Holds> holdsOf(TemplateLock lock) {
    return isHeldByCurrentThread(lock)
        ? keys(lock).stream().map(key -> Objects.requireNonNull(holds.get().get(key))).toList()
        : List.of();
  }

  private static List<Key> keys(TemplateLock lock) {
    return lock.names().stream().map(name -> new Key(name, lock.mode())).toList();
  }
}
