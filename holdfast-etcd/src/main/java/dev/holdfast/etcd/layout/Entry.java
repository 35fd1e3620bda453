package dev.holdfast.etcd.layout;

import dev.holdfast.LockView.Party;
import dev.holdfast.etcd.layout.EntryText.Minimum;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.RequestId;

/**
 * One request for a resource as it is stored: who stands before whom follows from the revisions at
 * which the entries were created.
 *
 * @param id the request's id
 * @param key its key
 * @param session the lease of its session, or of its minimum hold
 * @param createRevision its place among the others, and its sequence
 * @param modRevision when it was written last
 * @param text what it says of itself
 */
public record Entry(
    RequestId id, String key, long session, long createRevision, long modRevision, EntryText text) {

  /** Reads an entry. */
  public static Entry of(KeyRange requests, KeyValue stored) {
    EntryText text = EntryText.parse(stored.value());
    return new Entry(
        text.request().isEmpty()
            // Another program's session has one key for all its requests.
            ? new RequestId(
                Keys.requestOf(requests, stored.key()).value() + "@" + stored.createRevision())
            : new RequestId(text.request()),
        stored.key(),
        stored.lease(),
        stored.createRevision(),
        stored.modRevision(),
        text);
  }

  /** How many units it asks for or holds. */
  public int units() {
    return text.units();
  }

  /** Who asked. */
  public Party party() {
    return text.party();
  }

  /**
   * The session of its client, whatever lease it is attached to; 0 if it is only a minimum hold.
   */
  public long owner() {
    return text.minimum().map(Minimum::owner).orElse(session);
  }
}
