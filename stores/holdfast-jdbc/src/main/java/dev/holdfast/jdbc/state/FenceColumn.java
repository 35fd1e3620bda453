package dev.holdfast.jdbc.state;

import dev.holdfast.spi.Token;

/**
 * The {@code fence} column of a lock's row, from which a transaction can prove that no conflicting
 * grant has followed its own. It is the token of the last exclusive grant, plus 1 once readers were
 * admitted or the writer downgraded. A release leaves it unchanged.
 */
public final class FenceColumn {

  private FenceColumn() {}

  static long afterExclusiveGrant(long sequence) {
    return Token.of(sequence, 0);
  }

  /**
   * A new row starts at its first reader's token. That rejects readers from an earlier, deleted row
   * of the same name, because a writer may have followed them without leaving a record.
   */
  static long afterSharedGrant(long fence, long sequence) {
    return (fence == 0 ? Token.of(sequence, 0) : fence) | 1;
  }

  /** Whether no grant or downgrade has followed the exclusive grant with this sequence number. */
  public static boolean isValidForWriter(long fence, long sequence) {
    return fence == Token.of(sequence, 0);
  }

  /** Whether no exclusive grant has followed the shared grant with this sequence number. */
  public static boolean isValidForReader(long fence, long sequence) {
    return (fence & 1) == 1 && fence <= Token.of(sequence, 0) + 1;
  }
}
