package dev.holdfast.verification.chaos.worker;

import dev.holdfast.testing.history.Primitive;

/** Faults that can be planted, so that it is seen that the judge finds them. */
public enum PlantedBug {

  /** Nothing: the real thing. */
  NONE,

  /** Workers don't ask whether they still hold, and work on after the end of a lease. */
  DEAF,

  /** One of the processes keeps its locks apart from the others: every lock is given twice. */
  SPLIT,

  /** The guard is shown a token of the worker's own making, which it never refuses. */
  FORGED_TOKEN,

  /** Readers lock another name, so writers do not exclude them. */
  UNLOCKED_READ,

  /** The semaphore has one permit more than the checker allows. */
  EXTRA_PERMIT,

  /** A multi-lock acquires only one of its members. */
  PARTIAL_MULTI,

  /** SIGTERM closes the client at once, which releases leases while their holders work. */
  CLOSE_ON_TERM,

  /** All writes carry the same token, so the guard accepts the write of a paused holder. */
  UNFENCED;

  boolean ignoresLoss() {
    return this == DEAF || this == FORGED_TOKEN;
  }

  /** Whether a run with this fault uses a primitive. Using few makes the fault show quickly. */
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
