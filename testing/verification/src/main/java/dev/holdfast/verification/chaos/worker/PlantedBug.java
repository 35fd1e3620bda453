package dev.holdfast.verification.chaos.worker;

import dev.holdfast.testing.history.Primitive;

/**
 * Deliberate bugs, which verify that the checks of a chaos run can fail. {@code --plant} selects
 * one by name. The guard is the fencing token check in front of the counter that the workers
 * update.
 */
public enum PlantedBug {

  /** No bug. */
  NONE,

  /**
   * Workers ignore the loss of their lease, and keep working after it has expired. Named after the
   * option value {@code --plant deaf}.
   */
  DEAF,

  /** One process uses a different key prefix, so every lock can have two holders. */
  SPLIT,

  /** Workers present a forged, always increasing token, which the guard never rejects. */
  FORGED_TOKEN,

  /** Readers lock another name, so writers do not exclude them. */
  UNLOCKED_READ,

  /** The semaphore has one permit more than the checker allows. */
  EXTRA_PERMIT,

  /** A multi-lock acquires only one of its locks. */
  PARTIAL_MULTI,

  /** SIGTERM closes a lease at once, while its holder works. */
  CLOSE_ON_TERM,

  /** All writes carry the same token, so the guard accepts the write of a paused holder. */
  UNFENCED,

  /** Redis loses data, but the clients have {@code longestTtl=0s}. */
  NO_LONGEST_TTL;

  boolean ignoresLoss() {
    return this == DEAF || this == FORGED_TOKEN;
  }

  /**
   * Whether a run with this bug uses the given primitive. Such a run uses only the affected
   * primitives, which exposes the bug sooner.
   */
  public boolean uses(Primitive primitive) {
    return switch (this) {
      case NONE -> true;
      case UNLOCKED_READ -> primitive == Primitive.READ_LOCK || primitive == Primitive.WRITE_LOCK;
      case EXTRA_PERMIT -> primitive == Primitive.SEMAPHORE;
      case PARTIAL_MULTI -> primitive == Primitive.MULTI_LOCK;
      default -> primitive == Primitive.LOCK;
    };
  }
}
