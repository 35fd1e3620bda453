package dev.holdfast.jdbc.state;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.store.codec.RevocationValue;
import java.util.List;
import java.util.Optional;

/** The row of a session's unacknowledged revocations, with one entry per revoked request. */
public final class RevocationRules {

  private static final String VALUE = "revocation";

  private RevocationRules() {}

  /** Records a revocation and notifies the holder's client. */
  public static RevokeAnswer add(Draft draft, Entry holder, RevocationValue revocation) {
    if (!draft.isAlive(holder.session())) {
      return new RevokeAnswer.NotHeld();
    }
    Entry previous = draft.find(holder.id());
    boolean alreadyRecorded =
        previous != null && previous.fields().get(VALUE).equals(revocation.format());
    // The time makes a repetition visible to a client that polls.
    Entry entry =
        Entry.of(holder.id(), holder.session())
            .with(VALUE, revocation.format())
            .with("at", draft.nextSequence());
    draft.put(entry);
    draft.notifyOwner(entry);
    return new RevokeAnswer.Noted(holder.id(), alreadyRecorded);
  }

  /** Removes a revocation; returns whether it existed. */
  public static boolean acknowledge(Draft draft, RequestId id) {
    Entry entry = draft.find(id);
    if (entry != null) {
      draft.remove(entry);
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
