package dev.holdfast.jdbc.state;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.store.codec.RevocationValue;
import java.util.List;
import java.util.Optional;

/**
 * Edits the row that lists a session's unacknowledged revocations, one entry per revoked request.
 */
public final class RevocationRules {

  private static final String VALUE = "revocation";

  private RevocationRules() {}

  /** Records a revocation and notifies the holder's client. */
  public static RevokeAnswer add(MutableRow row, Entry holder, RevocationValue revocation) {
    if (!row.isAlive(holder.session())) {
      return new RevokeAnswer.NotHeld();
    }
    Entry previous = row.find(holder.id());
    boolean alreadyRecorded =
        previous != null && previous.fields().get(VALUE).equals(revocation.format());
    // A new timestamp lets a polling client notice that the revocation was repeated.
    Entry entry =
        Entry.of(holder.id(), holder.session())
            .with(VALUE, revocation.format())
            .with("at", row.nextSequence());
    row.put(entry);
    row.notifyOwner(entry);
    return new RevokeAnswer.Noted(holder.id(), alreadyRecorded);
  }

  /** Removes a revocation; returns whether it existed. */
  public static boolean acknowledge(MutableRow row, RequestId id) {
    Entry entry = row.find(id);
    if (entry != null) {
      row.remove(entry);
    }
    return entry != null;
  }

  public static List<Revocation> pending(Row row) {
    return row.entries().stream().flatMap(entry -> parse(entry).stream()).toList();
  }

  public static Optional<Revocation> parse(Entry entry) {
    return RevocationValue.parse(entry.fields().get(VALUE))
        .map(value -> value.toRevocation(entry.id()));
  }
}
