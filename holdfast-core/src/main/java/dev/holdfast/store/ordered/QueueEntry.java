package dev.holdfast.store.ordered;

import dev.holdfast.LockView.Party;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.codec.EntryValue;

/**
 * One stored request for a resource, holding or waiting.
 *
 * @param id the request id
 * @param key its key or path
 * @param session the ZooKeeper session or etcd lease that keeps it alive
 * @param sequence the revision or zxid at which it was created, which increases along the queue; 0
 *     if only the key has been read. Tokens derive from {@link #grantSequence}
 * @param version a number that changes with every update
 * @param value its parsed value
 */
public record QueueEntry(
    RequestId id, String key, long session, long sequence, long version, EntryValue value) {
  private static final Party UNKNOWN_REQUESTER = new Party("", "", 0, "", "");

  /**
   * Creates an entry whose key is known but whose value has not been read. Overstating its units
   * (the permits or lock shares that it requests) is safe, but delays grants.
   */
  public static QueueEntry unloaded(RequestId id, String key, long session, int units) {
    return new QueueEntry(id, key, session, 0, 0, new EntryValue(id, units, 0, UNKNOWN_REQUESTER));
  }

  /** Returns a copy with another value. */
  public QueueEntry withValue(EntryValue newValue) {
    return new QueueEntry(id, key, session, sequence, version, newValue);
  }

  /** Returns a copy with another version. */
  public QueueEntry withVersion(long newVersion) {
    return new QueueEntry(id, key, session, sequence, newVersion, value);
  }

  /** Whether the sequence, version and value were read. */
  public boolean isLoaded() {
    return sequence != 0;
  }

  /** Whether both are the same stored entry, possibly in different versions. */
  public boolean isSame(QueueEntry other) {
    return key.equals(other.key)
        && (sequence == other.sequence || !isLoaded() || !other.isLoaded());
  }

  /** The sequence of its grant. A separate minimum-hold entry has that of its holder. */
  public long grantSequence() {
    return value.minimumHold().map(EntryValue.StoredMinimumHold::sequence).orElse(sequence)
        + value.offset();
  }

  /** The units requested or held. */
  public int units() {
    return value.units();
  }

  /**
   * The session of the client that owns the entry. This may differ from {@link #session} if the
   * entry has a minimum hold, which keeps the lock held for a set time even after the owner's
   * session ends. 0 if only the minimum hold remains.
   */
  public long owner() {
    return value.minimumHold().map(EntryValue.StoredMinimumHold::owner).orElse(session);
  }
}
