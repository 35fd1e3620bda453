package dev.holdfast.testing.history;

/**
 * What a request asks for. Each member of a multi-lock is logged as a request of its own.
 *
 * @param primitive the API that is used
 * @param permits how many permits it takes; 0 for a lock
 * @param capacity how many permits the semaphore has; 0 for a lock
 */
public record RequestSpec(Primitive primitive, int permits, int capacity) {

  /** Returns the claim of a lock. */
  public static RequestSpec of(Primitive primitive) {
    return new RequestSpec(primitive, 0, 0);
  }

  /** Parses {@link #toString}; an empty text is an exclusive lock. */
  static RequestSpec parse(String text) {
    if (text.isEmpty()) {
      return of(Primitive.LOCK);
    }
    String[] parts = text.split("\\.", -1);
    Primitive primitive = Primitive.valueOf(parts[0]);
    if (parts.length != (primitive == Primitive.SEMAPHORE ? 3 : 1)) {
      throw new IllegalArgumentException("Not a claim: " + text);
    }
    return parts.length == 1
        ? of(primitive)
        : new RequestSpec(primitive, Integer.parseInt(parts[1]), Integer.parseInt(parts[2]));
  }

  @Override
  public String toString() {
    return primitive + (primitive == Primitive.SEMAPHORE ? "." + permits + "." + capacity : "");
  }
}
