package dev.holdfast.engine.flow;

import dev.holdfast.HoldfastException;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Counts a shard's requests in doubt: those that were sent but got no response, and so may have
 * been granted. The client must track each until the store is reachable again, even if its caller
 * has stopped waiting. To bound their number, new requests are rejected once {@link #MAX_REQUESTS}
 * is reached. Thread-safe.
 */
public final class InDoubtLimiter {

  static final int MAX_REQUESTS = 1000;

  private final AtomicInteger count = new AtomicInteger();
  // Written by any thread: the failure of the latest request in doubt.
  private volatile @Nullable HoldfastException lastFailure;

  public void add(HoldfastException failure) {
    lastFailure = failure;
    count.incrementAndGet();
  }

  public void remove() {
    count.decrementAndGet();
  }

  /**
   * Returns the exception with which to reject a new request; empty while the count is below the
   * limit.
   */
  public Optional<HoldfastException> failureIfFull() {
    return count.get() < MAX_REQUESTS ? Optional.empty() : Optional.ofNullable(lastFailure);
  }
}
