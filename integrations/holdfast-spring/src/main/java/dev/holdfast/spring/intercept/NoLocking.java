package dev.holdfast.spring.intercept;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.NotHeldException;
import dev.holdfast.spring.Locked.Mode;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.store.support.MemberNames;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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

  private final boolean unitTest;
  private final Set<String> busy;

  @SuppressWarnings("ThreadLocalUsage") // Each template has its own locks.
  private final ThreadLocal<Map<Key, Integer>> holds = ThreadLocal.withInitial(LinkedHashMap::new);

  private NoLocking(boolean unitTest, Set<String> busy) {
    this.unitTest = unitTest;
    this.busy = busy;
  }

  public static Locking disabled() {
    return new NoLocking(false, Set.of());
  }

  /** Accepts fenced calls, and finds the given names busy without waiting. */
  public static Locking forTests(List<String> busy) {
    return new NoLocking(true, Set.copyOf(busy));
  }

  @Override
  public @Nullable Object run(TemplateCall call, LockOptions options) throws Throwable {
    if (options.fenced() && !unitTest) {
      throw new LockedDeclarationException("A call cannot be fenced: Holdfast is disabled");
    }
    return isFree(call.names, /* required= */ !options.skipIfBusy()) ? call.proceed() : null;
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
    if (!isFree(lock.names(), /* required= */ wait.isEmpty())) {
      return false;
    }
    Map<Key, Integer> counts = holds.get();
    keys(lock).forEach(key -> counts.merge(key, 1, Integer::sum));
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
    keys(lock).forEach(key -> holds.get().computeIfPresent(key, (it, n) -> n > 1 ? n - 1 : null));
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

  private static List<Key> keys(TemplateLock lock) {
    return lock.names().stream().map(name -> new Key(name, lock.mode())).toList();
  }
}
