package dev.holdfast.engine.flow;

import dev.holdfast.HoldfastException;
import dev.holdfast.store.support.ResourceBlockedException;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Counts a shard's requests in doubt: those that were sent but got no response, and so may have
 * been granted. The client must track each until the store is reachable again, even if its caller
 * has stopped waiting. To bound their number, new requests are rejected once {@link #MAX_REQUESTS}
 * is reached. Requests that failed on a blocked resource count only against its name. Thread-safe.
 */
public final class InDoubtLimiter {

  static final int MAX_REQUESTS = 1000;

  /** The scope of the whole shard. No resource has this name. */
  private static final String SHARD = "";

  private record Count(int requests, HoldfastException lastFailure) {}

  private final Map<String, Count> byScope = new ConcurrentHashMap<>();

  /** Counts a request, and returns the scope to {@link #remove} it from. */
  public String add(String name, HoldfastException failure) {
    String scope = ResourceBlockedException.isCauseOf(failure) ? name : SHARD;
    byScope.merge(
        scope, new Count(1, failure), (count, one) -> new Count(count.requests + 1, failure));
    return scope;
  }

  public void remove(String scope) {
    byScope.computeIfPresent(
        scope,
        (key, count) ->
            count.requests == 1 ? null : new Count(count.requests - 1, count.lastFailure));
  }

  /** Returns the exception with which to reject a new request; empty below the limit. */
  public Optional<HoldfastException> failureIfFull(String name) {
    return failureOf(SHARD).or(() -> failureOf(name));
  }

  private Optional<HoldfastException> failureOf(String scope) {
    Count count = byScope.get(scope);
    return count == null || count.requests < MAX_REQUESTS
        ? Optional.empty()
        : Optional.of(count.lastFailure);
  }
}
