package dev.holdfast.jdbc.table;

import dev.holdfast.jdbc.state.Row;
import java.util.Arrays;

/**
 * The replacement of one version of a row by the next. Only the middle of the state is sent: the
 * part between the head and the tail that both versions share. Joining or leaving a long queue then
 * sends one entry.
 */
public final class RowWrite {

  private final Row before;
  private final Row after;
  private final int headLength;
  private final int tailLength;

  public RowWrite(Row before, Row after) {
    this.before = before;
    this.after = after;
    byte[] from = before.state();
    byte[] to = after.state();
    int mismatch = Arrays.mismatch(from, to);
    headLength = mismatch < 0 ? from.length : mismatch;
    int tailLengthMax = Math.min(from.length, to.length) - headLength;
    int tail = 0;
    while (tail < tailLengthMax && from[from.length - 1 - tail] == to[to.length - 1 - tail]) {
      tail++;
    }
    tailLength = tail;
  }

  public Row before() {
    return before;
  }

  public Row after() {
    return after;
  }

  /** The number of state bytes that are sent. */
  public int size() {
    return after.state().length - headLength - tailLength;
  }

  byte[] name() {
    return after.key().bytes();
  }

  int headLength() {
    return headLength;
  }

  byte[] middle() {
    return Arrays.copyOfRange(after.state(), headLength, headLength + size());
  }

  /** The position of the tail in the old state, counted from 1. */
  int tailStart() {
    return before.state().length - tailLength + 1;
  }
}
