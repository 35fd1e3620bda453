package dev.holdfast.engine.session;

import dev.holdfast.spi.RequestId;

/**
 * Jitter that keeps clients from acting in lockstep. It is derived from the clock and the random
 * request id, which is random enough for this purpose and is reproducible under a virtual clock.
 */
public final class Jitter {

  private static final long MIX = 0x9E3779B97F4A7C15L;

  private Jitter() {}

  /** Returns a number from zero (inclusive) to the bound (exclusive). */
  public static long below(long bound, long nowNanos, RequestId id) {
    long mixed = (nowNanos ^ id.hashCode()) * MIX;
    mixed = (mixed ^ (mixed >>> 32)) * MIX;
    return Math.floorMod(mixed ^ (mixed >>> 29), bound);
  }
}
