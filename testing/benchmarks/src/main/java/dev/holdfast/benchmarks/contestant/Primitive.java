package dev.holdfast.benchmarks.contestant;

import java.util.stream.IntStream;

/** The kind of synchronizer that a cycle acquires and releases. */
public enum Primitive {
  LOCK("lock"),
  READ_LOCK("read lock"),
  SEMAPHORE("semaphore"),
  MULTI_LOCK("multi-lock of " + Primitive.MEMBERS);

  private static final int MEMBERS = 5;

  /** More than one, so that no library can treat the semaphore as a mutex. */
  private static final int PERMITS = 10;

  private final String title;

  Primitive(String title) {
    this.title = title;
  }

  public String title() {
    return title;
  }

  /** Returns a library's primitive of this kind, for one thread's use. */
  public BenchLock open(Contestant contestant, String name) {
    return switch (this) {
      case LOCK -> contestant.lock(name);
      case READ_LOCK -> contestant.readLock(name);
      case SEMAPHORE -> contestant.semaphore(name, PERMITS);
      case MULTI_LOCK ->
          contestant.multiLock(IntStream.range(0, MEMBERS).mapToObj(i -> name + ":" + i).toList());
    };
  }
}
