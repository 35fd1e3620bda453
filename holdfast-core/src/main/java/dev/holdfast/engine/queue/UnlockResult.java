package dev.holdfast.engine.queue;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The result of a thread's unlock.
 *
 * @param hold the thread's lease and hold count; null if the thread does not own the lock
 * @param release the release that this unlock started, or that an earlier unlock left unconfirmed;
 *     null if there is none
 */
public record UnlockResult(
    Kind kind, @Nullable ThreadHold hold, @Nullable CompletableFuture<ReleaseOutcome> release) {

  static final UnlockResult NOT_HELD = new UnlockResult(Kind.NOT_HELD, null, null);

  public enum Kind {
    /** The thread does not own the lock. */
    NOT_HELD,
    /** The hold count was decremented, and the lease remains held. */
    DECREMENTED,
    /** The hold count reached zero, and the lease must be released. */
    LAST,
    /** The lease is being released, was handed off, or was lost. */
    RELEASING
  }
}
