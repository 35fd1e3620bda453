package dev.holdfast.verification.chaos.worker;

import dev.holdfast.spi.Token;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Detects leases that came from the client's lock cache. A fencing token contains the sequence
 * number of the store's grant. A lease is a cache hit if two conditions hold: it has the same
 * sequence number as the previous lease, and no other thread of the process held or awaited the
 * lock when it was requested. The second condition excludes handoffs between threads and readers
 * that share a grant, which also repeat the number.
 *
 * <p>Thread-safe; the fields are guarded by this object.
 */
final class CacheHitDetector {

  private final Map<String, Integer> activeRequests = new HashMap<>();
  private final Map<String, Long> lastSequences = new HashMap<>();

  /**
   * Records the start of a request. Returns the last sequence number of each lock that no other
   * thread is using, and whose grant may therefore be cached.
   */
  synchronized Map<String, Long> begin(List<String> names) {
    Map<String, Long> cacheCandidates = new HashMap<>();
    for (String name : names) {
      Long sequence = lastSequences.get(name);
      if (activeRequests.merge(name, 1, Integer::sum) == 1 && sequence != null) {
        cacheCandidates.put(name, sequence);
      }
    }
    return cacheCandidates;
  }

  /** Records a lease, and returns whether it reuses a grant that {@link #begin} returned. */
  synchronized boolean onGranted(HeldLease held, Map<String, Long> cacheCandidates) {
    held.tokens().forEach((name, token) -> lastSequences.put(name, Token.sequence(token)));
    return cacheCandidates.entrySet().stream()
        .anyMatch(
            candidate -> candidate.getValue() == Token.sequence(held.token(candidate.getKey())));
  }

  /** Records the end of a request, after its release or failure. */
  synchronized void end(List<String> names) {
    names.forEach(name -> activeRequests.merge(name, -1, Integer::sum));
  }
}
