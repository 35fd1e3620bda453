package dev.holdfast.spring.template;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.NotHeldException;
import dev.holdfast.PartitionWorker;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.held.Holds;
import dev.holdfast.spring.partition.WorkerPartition;
import dev.holdfast.spring.template.TemplatePartitions.Plan;
import dev.holdfast.store.support.CombinedLease;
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

  /** The time to live of a lock whose expiry is not known. */
  private static final long NO_EXPIRY = -1;

  /** Bounds the holds of a thread that lets its locks expire instead of unlocking them. */
  private static final int MAX_HOLDS = 10_000;

  private record Key(String name, Mode mode) {}

  private record Count(Lease lease, int count) {}

  private final boolean unitTest;

  /** Thread-safe. */
  private final Set<String> busy = ConcurrentHashMap.newKeySet();

  private final AtomicLong lastToken = new AtomicLong();

  @SuppressWarnings("ThreadLocalUsage") // Each template has its own locks.
  private final ThreadLocal<Map<Key, Count>> holds = ThreadLocal.withInitial(LinkedHashMap::new);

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
  public @Nullable Object run(TemplateCall call) throws Throwable {
    requireFenceable(call.options.fenced);
    return isFree(call.names, /* required= */ !call.options.skipIfBusy) ? call.proceed() : null;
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
    Map<Key, Count> counts = holds.get();
    for (Key key : keys(lock)) {
      Count first = new Count(new UnitTestLease(key.name, lastToken.incrementAndGet()), 1);
      counts.merge(key, first, (old, _) -> new Count(old.lease, old.count + 1));
    }
    while (counts.size() > MAX_HOLDS) {
      counts.remove(counts.keySet().iterator().next());
    }
    return true;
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

  private static List<Key> keys(TemplateLock lock) {
    return lock.names().stream().map(name -> new Key(name, lock.mode())).toList();
  }

  @Override
  public Holds holdsOf(TemplateLock lock) {
    Map<Key, Count> counts = holds.get();
    List<Key> keys = keys(lock);
    // Empty unless the thread holds each of the locks.
    List<Count> held =
        counts.keySet().containsAll(keys) ? keys.stream().map(counts::get).toList() : List.of();
    return new Holds() {
      @Override
      public void unlock() {
        if (!isHeld()) {
          String name = MemberNames.join(lock.names());
          throw new NotHeldException(
              "Unlock of '" + name + "': this thread has no hold", name, STORE);
        }
        for (Key key : keys) {
          counts.computeIfPresent(
              key, (_, old) -> old.count > 1 ? new Count(old.lease, old.count - 1) : null);
        }
      }

      @Override
      public boolean isHeld() {
        return !held.isEmpty();
      }

      @Override
      public boolean isLocked() {
        return !isFree(lock.names(), /* required= */ false) || (unitTest && isHeld());
      }

      @Override
      public long count() {
        return held.stream().mapToInt(Count::count).min().orElse(0);
      }

      @Override
      public long remainTimeToLive() {
        return isLocked() ? NO_EXPIRY : FREE;
      }

      @Override
      public boolean forceUnlock() {
        boolean own = counts.keySet().removeAll(Set.copyOf(keys));
        return busy.removeAll(lock.names()) || own;
      }

      // Empty if Holdfast is disabled, because an invented token could pass a real guard.
      @Override
      public Optional<Lease> currentLease() {
        List<Lease> leases =
            held.stream().map(Count::lease).sorted(Comparator.comparing(Lease::name)).toList();
        return unitTest && isHeld()
            ? Optional.of(CombinedLease.of(MemberNames.join(lock.names()), leases))
            : Optional.empty();
      }
    };
  }
}
