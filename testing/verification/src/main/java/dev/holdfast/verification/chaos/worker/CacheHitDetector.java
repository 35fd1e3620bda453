package dev.holdfast.verification.chaos.worker;

import dev.holdfast.spi.Token;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Recognizes leases that came from the lock cache. Such a lease has the grant of an earlier one,
 * although no thread of the process held or wanted the lock when it was requested. That rules out a
 * handoff and a grant shared by readers. Thread-safe; the fields are guarded by this object.
 */
final class CacheHitDetector {

  private final Map<String, Integer> activeRequests = new HashMap<>();
  private final Map<String, Long> lastSequences = new HashMap<>();

  /** Starts a request. Returns the sequence numbers of the grants that may be cached for it. */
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

  /** Records a lease, and returns whether it has one of the grants that {@link #begin} returned. */
  synchronized boolean onGranted(HeldLease held, Map<String, Long> cacheCandidates) {
    held.tokens().forEach((name, token) -> lastSequences.put(name, Token.sequence(token)));
    return cacheCandidates.entrySet().stream()
        .anyMatch(candidate -> candidate.getValue() == Token.sequence(held.token(candidate.getKey())));
  }

  /** Ends a request, after its release or failure. */
  synchronized void end(List<String> names) {
    names.forEach(name -> activeRequests.merge(name, -1, Integer::sum));
  }
}
