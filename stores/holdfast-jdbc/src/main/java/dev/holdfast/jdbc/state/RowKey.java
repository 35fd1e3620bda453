package dev.holdfast.jdbc.state;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.Optional;

/**
 * The primary key of a row: a letter for its kind, then its name in UTF-8. It is stored as bytes,
 * so that no collation can make two names equal.
 */
public record RowKey(char kind, String name) implements Comparable<RowKey> {

  private static final char LOCK = 'L';
  private static final char SEMAPHORE = 'S';
  private static final char LATCH = 'C';
  private static final char REVOCATIONS = 'R';

  /** The row of the {@link SweepCursor}. */
  public static final RowKey SWEEP = new RowKey('W', "");

  public static RowKey of(ResourceId resource) {
    char kind =
        switch (resource.kind()) {
          case LOCK -> LOCK;
          case SEMAPHORE -> SEMAPHORE;
          case LATCH -> LATCH;
        };
    return new RowKey(kind, resource.name());
  }

  /** The key of the row that holds a session's unacknowledged revocations. */
  public static RowKey revocationsOf(String session) {
    return new RowKey(REVOCATIONS, session);
  }

  /**
   * The key of a session's report of long holds and waits. It has the kind of the revocations, so
   * that older clients also sweep it.
   */
  public static RowKey activityOf(String session) {
    return new RowKey(REVOCATIONS, "~" + session);
  }

  /** Parses a stored key; empty if this version does not know its kind. */
  public static Optional<RowKey> parse(byte[] bytes) {
    if (bytes.length == 0) {
      return Optional.empty();
    }
    RowKey key = new RowKey((char) bytes[0], new String(bytes, 1, bytes.length - 1, UTF_8));
    return key.isResource() || key.kind == REVOCATIONS || key.equals(SWEEP)
        ? Optional.of(key)
        : Optional.empty();
  }

  public byte[] bytes() {
    return (kind + name).getBytes(UTF_8);
  }

  public boolean isLock() {
    return kind == LOCK;
  }

  public boolean isLatch() {
    return kind == LATCH;
  }

  /** Whether the row is that of a lock or semaphore. */
  public boolean hasQueue() {
    return kind == LOCK || kind == SEMAPHORE;
  }

  /** Whether the row is that of a lock, semaphore or latch. */
  public boolean isResource() {
    return hasQueue() || isLatch();
  }

  /** Returns the resource. Requires {@link #isResource}. */
  public ResourceId resource() {
    return new ResourceId(
        isLock() ? ResourceKind.LOCK : isLatch() ? ResourceKind.LATCH : ResourceKind.SEMAPHORE,
        name);
  }

  @Override
  public int compareTo(RowKey other) {
    return kind != other.kind ? Character.compare(kind, other.kind) : name.compareTo(other.name);
  }
}
