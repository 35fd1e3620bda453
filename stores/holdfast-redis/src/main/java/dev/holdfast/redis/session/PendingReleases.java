package dev.holdfast.redis.session;

import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Keeps a repeated release from reporting a false loss. A release that is repeated on another
 * server may find nothing, although the lease lasted until its holder's work had ended. This class
 * remembers the unconfirmed releases of one session for which the lease is known to have lasted. An
 * entry stays until the release is answered, or until a recovery finds that no answer is awaited.
 * Thread-safe.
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
