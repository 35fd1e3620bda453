package dev.holdfast.redis.flow;

import dev.holdfast.ClientOverloadedException;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Renews a session in which each lock has its own key, whose TTL must be extended. A renewal is one
 * pass over all keys, with a bounded number of commands in flight. Only one pass runs at a time.
 * The lock client may request further renewals during a slow pass; they all share the next pass.
 *
 * <p>The duration of each pass determines the capacity: how many locks the session can renew in
 * time. A burst of acquires could exceed the capacity between two periodic passes, so an extra pass
 * runs whenever the number of held locks has doubled.
 *
 * <p>Thread-safe; the fields are confined to the executor, except where noted.
 */
public final class KeyRenewals<T> {

  private static final int IN_FLIGHT_MAX = 256;

  /**
   * A pass may take a quarter of the TTL, because a lease must last for two passes and the pause
   * between them, with time left for a retry.
   */
  private static final int PASSES_PER_TTL_MIN = 4;

  private final Collection<T> locks;
  private final Function<T, CompletionStage<?>> extend;
  private final Executor executor;
  private final TimeSource time;
  private final long maxPassNanos;
  private @Nullable RenewalPass runningPass;
  private @Nullable RenewalPass nextPass;
  private int passCount;
  // Read and written by any thread.
  private final Set<T> heldLocks = ConcurrentHashMap.newKeySet();
  private final AtomicInteger extraPassThreshold = new AtomicInteger(2 * IN_FLIGHT_MAX);
  private volatile long renewableLocksMax = Long.MAX_VALUE;

  /**
   * Creates the instance without starting a renewal.
   *
   * @param locks a live view of the session's locks, which is read on the executor
   * @param extend extends the key of one lock; called on the executor
   * @param executor runs one task at a time, and never nests them
   */
  public KeyRenewals(
      Collection<T> locks,
      Function<T, CompletionStage<?>> extend,
      Executor executor,
      TimeSource time,
      Duration ttl) {
    this.locks = locks;
    this.extend = extend;
    this.executor = executor;
    this.time = time;
    this.maxPassNanos = ttl.toNanos() / PASSES_PER_TTL_MIN;
  }

  /** Completes when a pass that began after this call has extended every lock. */
  public CompletionStage<Void> renew() {
    CompletableFuture<Void> renewed = new CompletableFuture<>();
    executor.execute(() -> {
      RenewalPass pass = nextPass == null ? new RenewalPass() : nextPass;
      nextPass = pass;
      Futures.forward(() -> pass.done, renewed);
      startNext();
    });
    return renewed;
  }

  /** Records that a request has been granted. */
  public void onHeld(T lock) {
    heldLocks.add(lock);
    int limit = extraPassThreshold.get();
    if (heldLocks.size() >= limit && extraPassThreshold.compareAndSet(limit, 2 * limit)) {
      var _ = renew();
    }
  }

  /** Records that a lock has been removed from the session. */
  public void onRemoved(T lock) {
    heldLocks.remove(lock);
  }

  /** Whether acquiring another lock would make a pass so slow that held locks could expire. */
  public boolean isOverloaded() {
    return heldLocks.size() >= Math.max(IN_FLIGHT_MAX, renewableLocksMax);
  }

  /** The failure of an acquisition while {@link #isOverloaded}. */
  public static ClientOverloadedException overloadError(String lockName, String store) {
    return new ClientOverloadedException(
        "The lock client is overloaded: renewing its locks takes a quarter of the session TTL,"
            + " so it acquires no more. Release locks, or raise the TTL",
        lockName,
        store,
        null);
  }

  private void startNext() {
    RenewalPass pass = nextPass;
    if (runningPass == null && pass != null) {
      runningPass = pass;
      nextPass = null;
      pass.start();
    }
  }

  private final class RenewalPass {

    private final CompletableFuture<Void> done = new CompletableFuture<>();
    private Iterator<T> remaining = List.<T>of().iterator();
    private long startNanos;
    private int size;
    private int heldAtStart;
    private int completed;
    private int inFlight;
    private int failures;
    private @Nullable Throwable firstFailure;

    void start() {
      List<T> all = new ArrayList<>(locks);
      size = all.size();
      if (size > IN_FLIGHT_MAX) {
        // A slow node misses the last keys of a pass. Start each pass at a different third of the
        // list, so that it does not always miss the same keys.
        Collections.rotate(all, -Math.floorMod(passCount++, 3) * (size / 3));
      }
      remaining = all.iterator();
      heldAtStart = heldLocks.size();
      extraPassThreshold.set(2 * Math.max(IN_FLIGHT_MAX, heldAtStart));
      startNanos = time.nanos();
      advance();
    }

    private void advance() {
      // Continue after a failure, so that the other keys do not expire. Stop after many failures,
      // which indicate an outage.
      while (inFlight < IN_FLIGHT_MAX && failures < IN_FLIGHT_MAX && remaining.hasNext()) {
        T lock = remaining.next();
        inFlight++;
        CompletableFuture<Boolean> extended = new CompletableFuture<>();
        Futures.forward(() -> extend.apply(lock).thenApply(result -> true), extended);
        var _ =
            extended.whenComplete((result, failure) -> executor.execute(() -> onExtended(failure)));
      }
      // The duration of a pass with failures reflects the outage, not the cost of renewing a lock.
      if (failures == 0) {
        updateCapacity();
      }
      if (inFlight == 0) {
        finish();
      }
    }

    /**
     * Extrapolates from this pass's speed how many locks can be renewed in {@code maxPassNanos}.
     */
    private void updateCapacity() {
      long elapsedNanos = Math.max(1, time.nanos() - startNanos);
      if (heldAtStart < IN_FLIGHT_MAX) {
        renewableLocksMax = Long.MAX_VALUE;
      } else if (inFlight == 0 || (completed >= IN_FLIGHT_MAX && elapsedNanos > maxPassNanos / 4)) {
        double extended = (double) heldAtStart * completed / size;
        renewableLocksMax = (long) (extended * maxPassNanos / elapsedNanos);
      }
    }

    private void onExtended(@Nullable Throwable failure) {
      inFlight--;
      completed++;
      if (failure != null && failures++ == 0) {
        firstFailure = failure;
      }
      advance();
    }

    private void finish() {
      runningPass = null;
      if (firstFailure == null) {
        done.complete(null);
      } else {
        done.completeExceptionally(firstFailure);
      }
      startNext();
    }
  }
}
