package dev.holdfast.jdbc.state;

import java.util.HexFormat;

/**
 * The key at which the next scan for unused rows (the sweep) starts. It is stored in the database,
 * so that short-lived clients together cover the whole table.
 */
public final class SweepCursor {

  private static final String AFTER = "after";

  private SweepCursor() {}

  /** Returns the last key that was scanned; empty at the start of the table. */
  public static byte[] get(MutableRow row) {
    try {
      return HexFormat.of().parseHex(row.header().get(AFTER));
    } catch (IllegalArgumentException damaged) {
      return new byte[0];
    }
  }

  /** Returns whether the row has changed. */
  public static boolean set(MutableRow row, byte[] key) {
    row.setHeader(row.header().with(AFTER, HexFormat.of().formatHex(key)));
    return row.hasChanged();
  }
}
