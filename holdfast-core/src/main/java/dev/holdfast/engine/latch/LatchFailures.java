package dev.holdfast.engine.latch;

import dev.holdfast.CountDownUnknownException;
import dev.holdfast.HoldfastException;
import dev.holdfast.LatchLostException;
import dev.holdfast.spi.ResourceId;
import org.jspecify.annotations.Nullable;

/** Builds the exceptions of latch operations. */
public final class LatchFailures {

  private LatchFailures() {}

  static HoldfastException lost(ResourceId latch, String store) {
    return new LatchLostException(
        "Its round is not in the store "
            + store
            + " any more, and is not known to have reached zero: the latch was deleted, or "
            + "the store has lost data. Verify by other means that the work is complete.",
        latch.name(),
        store,
        null);
  }

  /** The exception for a countdown that may or may not have been applied. */
  public static HoldfastException countDownUnknown(
      ResourceId latch, String store, @Nullable HoldfastException cause) {
    String detail = cause == null ? "no response" : String.valueOf(cause.getMessage());
    return new CountDownUnknownException(
        "Whether the store "
            + store
            + " has counted down is unknown: "
            + detail
            + ". Don't count down again; the client retries until closed, and the countdown "
            + "is applied at most once.",
        latch.name(),
        store,
        cause);
  }
}
