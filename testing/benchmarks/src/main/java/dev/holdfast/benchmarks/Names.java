package dev.holdfast.benchmarks;

/** How the threads of a case choose the name to lock. */
public enum Names {

  /** Each thread has one name of its own. */
  OWN,

  /** Each cycle has a name that was never used before. */
  NEW,

  /** Each cycle has one of {@value #FEW_COUNT} names that all threads share, chosen at random. */
  FEW,

  /** All threads use the same name. */
  ONE;

  public static final int FEW_COUNT = 16;

  /** Whether a thread may have to wait for another. */
  public boolean areShared() {
    return this == FEW || this == ONE;
  }

  String title(String primitive) {
    return switch (this) {
      case OWN -> "own " + primitive;
      case NEW -> "a new " + primitive + " each cycle";
      case FEW -> FEW_COUNT + " " + primitive + "s";
      case ONE -> "one " + primitive;
    };
  }
}
