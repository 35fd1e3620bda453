package dev.holdfast.jdbc.admin;

import dev.holdfast.jdbc.commit.Change;
import dev.holdfast.jdbc.commit.Change.Mode;
import dev.holdfast.jdbc.commit.Committer;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.LockRules;
import dev.holdfast.jdbc.state.RevocationRules;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.store.codec.RevocationValue;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Revokes a lease in two steps. The first finds the holder in the resource's row and removes its
 * minimum hold (the time for which the lock stays unavailable even after a release). The second
 * adds the revocation to the row that lists the pending revocations of the holder's session.
 */
public final class Revoker {

  private Revoker() {}

  public static CompletionStage<RevokeAnswer> revoke(
      Committer committer, long sequence, RevocationValue revocation) {
    Change<Optional<Entry>> findHolder =
        new Change<>(
            RowKey.of(revocation.resource()),
            /* session= */ null,
            Mode.NEEDS_SERVER_TIME,
            row -> LockRules.removeMinimumHold(row, sequence));
    return committer
        .submit(findHolder)
        .thenCompose(found -> {
          if (found.isEmpty() || found.get().released()) {
            return CompletableFuture.completedFuture(
                found.isEmpty() ? new RevokeAnswer.NotHeld() : new RevokeAnswer.HoldEnded());
          }
          Entry holder = found.get();
          return committer.submit(
              new Change<>(
                  RowKey.revocationsOf(holder.session()),
                  holder.session(),
                  Mode.NEEDS_SERVER_TIME,
                  row -> RevocationRules.add(row, holder, revocation)));
        });
  }
}
