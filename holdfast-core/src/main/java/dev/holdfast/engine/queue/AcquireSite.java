package dev.holdfast.engine.queue;

/** The stack trace of an acquisition, for {@link LongHoldDetector}. Never thrown. */
public final class AcquireSite extends Exception {

  private static final long serialVersionUID = 1;

  // Confined to the detector's timer.
  private boolean reported;

  AcquireSite() {
    super("The lease was acquired here");
  }

  /** Returns true the first time. */
  boolean markReported() {
    boolean first = !reported;
    reported = true;
    return first;
  }
}
