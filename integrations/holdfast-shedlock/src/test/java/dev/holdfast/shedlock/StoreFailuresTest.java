package dev.holdfast.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import net.javacrumbs.shedlock.core.ClockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.SimpleLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** A failed call to the store neither runs a job without its lock nor frees that lock early. */
class StoreFailuresTest {
  private static final Duration LONG = Duration.ofMinutes(5);

  private final String uri = "memory://" + UUID.randomUUID();
  private final LockClient client = LockClient.connect(uri);
  private final LockClient other = LockClient.connect(uri);
  private final RuntimeException unavailable =
      new StoreUnavailableException("no answer", "report", uri, null);

  /** By method name, what replaces the next call of a lock or lease. */
  private final Map<String, Callable<?>> next = new ConcurrentHashMap<>();

  private final HoldfastLockProvider provider =
      new HoldfastLockProvider(intercept(LockClient.class, client));

  @AfterEach
  void disconnect() {
    client.close();
    other.close();
  }

  private <T> T intercept(Class<T> type, T target) {
    InvocationHandler handler =
        (self, method, arguments) -> {
          Callable<?> replacement = next.remove(method.getName());
          try {
            return replacement != null
                ? replacement.call()
                : interceptResult(method.invoke(target, arguments));
          } catch (InvocationTargetException failure) {
            throw failure.getCause();
          }
        };
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private Object interceptResult(Object result) {
    if (result instanceof Optional<?> optional && optional.orElse(null) instanceof Lease lease) {
      return Optional.of(intercept(Lease.class, lease));
    }
    return result instanceof DistributedLock lock ? intercept(DistributedLock.class, lock) : result;
  }

  private void failNext(String method, RuntimeException failure) {
    next.put(
        method,
        () -> {
          throw failure;
        });
  }

  private static LockConfiguration job() {
    return new LockConfiguration(ClockProvider.now(), "report", LONG, Duration.ZERO);
  }

  @Test
  void failedAcquisition_throwsToTheScheduler() {
    failNext("tryAcquire", unavailable);

    assertThatThrownBy(() -> provider.lock(job())).isSameAs(unavailable);
  }

  @Test
  void minimumHoldThatWasNotStored_isKeptByTheClient() {
    SimpleLock lock = provider.lock(job()).orElseThrow();
    failNext("holdAtLeast", unavailable);

    lock.extend(LONG, LONG).orElseThrow().unlock();

    assertThat(other.lock("report").isLocked()).isTrue();
  }

  @Test
  void lossThatOnlyTheStoreKnowsOf_refusesTheExtension() {
    SimpleLock lock = provider.lock(job()).orElseThrow();
    next.put("holdAtLeast", () -> false);

    assertThat(lock.extend(LONG, LONG)).isEmpty();
  }

  @Test
  void minimumHoldThatCannotBeRemoved_stillReleasesTheLockOfASkippedJob() {
    failNext("holdAtLeast", unavailable);
    var job = new LockConfiguration(ClockProvider.now(), "report", LONG, LONG);

    assertThat(provider.alsoLocking(busy -> Optional.empty()).lock(job)).isEmpty();
    assertThat(client.status().held()).isEmpty();
  }

  @Test
  void lastOfTwoLocks_isExtendedAgainAfterAFailure_andReleasedAtTheEnd() {
    AtomicInteger extensions = new AtomicInteger();
    SimpleLock stored = new HoldfastLockProvider(other, "old").lock(job()).orElseThrow();
    SimpleLock old =
        new SimpleLock() {
          @Override
          public Optional<SimpleLock> extend(Duration atMost, Duration atLeast) {
            if (extensions.incrementAndGet() == 2) {
              throw unavailable;
            }
            return Optional.of(this);
          }

          @Override
          public void unlock() {
            stored.unlock();
          }
        };
    SimpleLock both = provider.alsoLocking(job -> Optional.of(old)).lock(job()).orElseThrow();
    client.shutdown(Duration.ZERO);

    assertThat(both.extend(Duration.ofMillis(30), Duration.ZERO)).isEmpty();
    assertThat(both.extend(LONG, Duration.ZERO)).isEmpty();
    await().until(() -> extensions.get() > 2);
    both.unlock();

    assertThat(other.lock("old:report").isLocked()).isFalse();
  }
}
