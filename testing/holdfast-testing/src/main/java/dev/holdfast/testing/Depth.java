package dev.holdfast.testing;

import java.util.Locale;
import java.util.concurrent.ThreadLocalRandom;

/** How much a test run covers. The root POM selects tags and suites by the same property. */
public enum Depth {
  /** {@code dev/test} and plain Maven: no test that is tagged "slow" or "full". */
  QUICK,
  /** {@code dev/test --ci}: every store, format and database once, with fixed seeds. */
  CI,
  /** {@code dev/test --full}: every test, also with fixed seeds. */
  FULL;

  /** Returns the depth in the system property {@code depth}. Without it, as in an IDE: full. */
  public static Depth current() {
    return valueOf(System.getProperty("depth", "full").toUpperCase(Locale.ROOT));
  }

  /** Returns whether this run includes every test. */
  public static boolean isFull() {
    return current() == FULL;
  }

  /** Returns whether this is {@code dev/test --search}: a full run with every combination. */
  public static boolean isSearch() {
    return isFull() && Boolean.getBoolean("search");
  }

  /**
   * Returns the seed for a test's random choices: the system property {@code seed} if it is set.
   * Otherwise only a search draws one, so that a new seed cannot fail an unrelated change.
   */
  public static long seed() {
    return Long.getLong("seed", isSearch() ? ThreadLocalRandom.current().nextInt(1_000_000) : 1);
  }
}
