package dev.holdfast.micrometer;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Records lock waits as the observation {@code holdfast.lock.wait}, for tracing. Its tags are
 * {@code store} and {@code outcome} (acquired, busy, error, or unknown while waiting). The
 * high-cardinality keys {@code holdfast.lock.name} and {@code holdfast.fencing.token} appear only
 * on spans, not on meters.
 *
 * <p>If the registry turns observations into meters, completed waits are recorded by the timer
 * {@code holdfast.lock.wait}, which also has the tag {@code error} (the exception's class, or
 * none), and waits in progress by the long task timer {@code holdfast.lock.wait.active}.
 *
 * <p>The observation's name differs from all meter names of {@link LockMetrics}, so both classes
 * can be used together. Session renewals are not observed, because they run in the background,
 * outside any caller's trace.
 */
public final class LockObservations {

  private final ObservationRegistry registry;
  private final String store;
  private final LockWaitConvention convention;

  /**
   * Creates an instance with the default convention.
   *
   * @param registry the observation registry
   * @param store the store's label
   */
  public LockObservations(ObservationRegistry registry, String store) {
    this(registry, store, LockWaitConvention.DEFAULT);
  }

  /**
   * Creates an instance with a custom convention.
   *
   * @param registry the observation registry
   * @param store the store's label
   * @param convention the names and key values; the registry's global convention takes precedence
   */
  public LockObservations(
      ObservationRegistry registry, String store, LockWaitConvention convention) {
    this.registry = Objects.requireNonNull(registry, "registry");
    this.store = Objects.requireNonNull(store, "store");
    this.convention = Objects.requireNonNull(convention, "convention");
  }

  /**
   * Waits for a lease as {@link DistributedLock#tryAcquire} does.
   *
   * @param lock the lock
   * @param wait the longest wait, not negative
   * @return the lease; empty if the lock stayed busy
   * @throws InterruptedException if the thread was interrupted
   */
  public Optional<Lease> tryAcquire(DistributedLock lock, Duration wait)
      throws InterruptedException {
    LockWaitContext context = new LockWaitContext(lock.name(), store);
    Observation observation = Observation.start(null, convention, () -> context, registry);
    try (Observation.Scope scope = observation.openScope()) {
      Optional<Lease> lease = lock.tryAcquire(wait);
      lease.ifPresentOrElse(it -> recordAcquired(context, it), context::busy);
      return lease;
    } catch (InterruptedException | RuntimeException | Error failure) {
      observation.error(failure);
      throw failure;
    } finally {
      observation.stop();
    }
  }

  /**
   * Observes an asynchronous acquisition until it completes.
   *
   * @param lockName the name of the requested lock
   * @param acquisition the future from {@link DistributedLock#acquireAsync}; cancelling it ends the
   *     wait
   * @param parent the parent observation; null for the thread's current observation
   * @return a future that completes with the result of {@code acquisition}, after the observation
   *     has stopped
   */
  public CompletableFuture<Lease> observe(
      String lockName, CompletableFuture<Lease> acquisition, @Nullable Observation parent) {
    LockWaitContext context = new LockWaitContext(lockName, store);
    Observation observation =
        Observation.createNotStarted(null, convention, () -> context, registry);
    if (parent != null) {
      observation.parentObservation(parent);
    }
    observation.start();
    CompletableFuture<Lease> result = new CompletableFuture<>();
    var _ =
        acquisition.whenComplete((lease, failure) -> {
          try {
            if (failure == null) {
              recordAcquired(context, lease);
            } else if (failure instanceof LockNotAcquiredException) {
              context.busy();
            } else {
              observation.error(failure);
            }
            observation.stop();
          } finally {
            // Complete even if an observation handler has thrown.
            if (failure == null) {
              result.complete(lease);
            } else {
              result.completeExceptionally(failure);
            }
          }
        });
    return result;
  }

  private static void recordAcquired(LockWaitContext context, Lease lease) {
    context.acquired(lease.members().size() == 1 ? lease.fencingToken() : 0);
  }
}
