package dev.holdfast.spi;

/**
 * Builds fencing tokens as {@code sequence << 10 | handoffs}. The sequence is the increasing number
 * that the store assigns to each grant. A local handoff passes the lock between threads of one
 * client without a new grant. The client computes the tokens, because numbers in Redis Lua scripts
 * are exact only up to 2^53.
 */
public final class Token {

  /** The maximum number of local handoffs per grant. */
  public static final int HANDOFFS_MAX = (1 << 10) - 1;

  /**
   * The highest sequence. It is exactly representable as a double, and leaves 10 bits of a long for
   * the handoff count.
   */
  public static final long SEQUENCE_MAX = (1L << 53) - 1;

  /** The highest floor. It leaves room for a grant per microsecond for more than 30 years. */
  public static final long FLOOR_MAX = 8_000_000_000_000_000L;

  private Token() {}

  /**
   * The token of a lease.
   *
   * @param sequence the grant's sequence, from 1 to {@link #SEQUENCE_MAX}
   * @param handoffs local handoffs since the grant, from 0 to {@link #HANDOFFS_MAX}
   * @return the token
   * @throws IllegalArgumentException if one is out of range
   */
  public static long of(long sequence, int handoffs) {
    if (sequence < 1 || sequence > SEQUENCE_MAX) {
      throw new IllegalArgumentException("Sequence out of range: " + sequence);
    }
    if (handoffs < 0 || handoffs > HANDOFFS_MAX) {
      throw new IllegalArgumentException("Number of handoffs out of range: " + handoffs);
    }
    return sequence << 10 | handoffs;
  }

  /**
   * Validates a token.
   *
   * @param token a number
   * @return the same number
   * @throws IllegalArgumentException if it is not positive
   */
  public static long requireValid(long token) {
    if (token <= 0) {
      throw new IllegalArgumentException("A fencing token must be positive, not " + token);
    }
    return token;
  }

  /**
   * Extracts the sequence from a token.
   *
   * @param token a fencing token
   * @return the grant's sequence
   */
  public static long sequence(long token) {
    return token >>> 10;
  }
}
