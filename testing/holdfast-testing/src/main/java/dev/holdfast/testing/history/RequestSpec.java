package dev.holdfast.testing.history;

/**
 * The kind of access that a request needs. Each member of a multi-lock is logged as a separate
 * request.
 *
 * @param primitive the API that is used
 * @param permits the number of permits requested; 0 for a lock
 * @param capacity the semaphore's total permits; 0 for a lock
 */
public record RequestSpec(Primitive primitive, int permits, int capacity) {

  /** Returns the specification of a lock request. */
  public static RequestSpec of(Primitive primitive) {
    return new RequestSpec(primitive, 0, 0);
  }

  /** Parses {@link #toString}; an empty string means an exclusive lock. */
  static RequestSpec parse(String text) {
    if (text.isEmpty()) {
      return of(Primitive.LOCK);
    }
    String[] parts = text.split("\\.", -1);
    Primitive primitive = Primitive.valueOf(parts[0]);
    if (parts.length != (primitive == Primitive.SEMAPHORE ? 3 : 1)) {
      throw new IllegalArgumentException("Invalid request specification: " + text);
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
