package dev.holdfast.redis.session;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The unconfirmed releases of a session whose leases are known to have outlasted their work. When
 * such a release is repeated on another server and finds nothing, the lease was not lost. An entry
 * lasts until that reply, or until a recovery finds that none is awaited. Thread-safe.
 */
public final class PendingReleases {

  private final Set<RequestId> intact = ConcurrentHashMap.newKeySet();

  /** Records that no change of servers lost the request before its release began. */
  public void markIntact(RequestId id) {
    intact.add(id);
  }

  /** Forgets all other requests. */
  public void retainOnly(Set<RequestId> pending) {
    intact.retainAll(pending);
  }

  /** Ends a release, and returns its answer in the light of the earlier attempts. */
  ReleaseAnswer complete(RequestId id, ReleaseAnswer answer) {
    return intact.remove(id) && answer.outcome() == Outcome.NOT_HOLDING
        ? new ReleaseAnswer(Outcome.RELEASED, answer.heldByOther())
        : answer;
  }
}
