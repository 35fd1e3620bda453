package dev.holdfast.benchmarks;

/** How benchmark threads choose the name to lock. A cycle is one acquire and one release. */
public enum NameStrategy {

  /** Each thread has one name of its own. */
  PER_THREAD,

  /** Each cycle uses a name that was never used before. */
  PER_CYCLE,

  /**
   * Each cycle uses one of {@value #SHARED_NAME_COUNT} names that all threads share, chosen at
   * random.
   */
  RANDOM_SHARED,

  /** All threads use the same name. */
  SINGLE_SHARED;

  public static final int SHARED_NAME_COUNT = 16;

  /** Whether a thread may have to wait for another. */
  public boolean sharesNames() {
    return this == RANDOM_SHARED || this == SINGLE_SHARED;
  }

  String title(String primitive) {
    return switch (this) {
      case PER_THREAD -> "own " + primitive;
      case PER_CYCLE -> "a new " + primitive + " each cycle";
      case RANDOM_SHARED -> SHARED_NAME_COUNT + " " + primitive + "s";
      case SINGLE_SHARED -> "one " + primitive;
    };
  }
}
