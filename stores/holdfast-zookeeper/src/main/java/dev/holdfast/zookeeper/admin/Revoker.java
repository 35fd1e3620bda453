package dev.holdfast.zookeeper.admin;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.store.codec.RevocationValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.Node;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.layout.SessionData;
import dev.holdfast.zookeeper.queue.MinimumHolds;
import dev.holdfast.zookeeper.queue.QueueReader;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.zookeeper.Op;

/**
 * Revokes one grant: ends its minimum hold, if any, and adds a revocation notice to the holder's
 * session node, which the holder watches. Starts over if one of these nodes changes concurrently.
 */
public final class Revoker {
  private final SessionCalls calls;
  private final RevocationValue revocation;
  private final long sequence;
  private final long deadlineNanos;

  /** Creates a revoker for the grant with the given sequence number. */
  public Revoker(SessionCalls calls, RevocationValue revocation, long sequence) {
    this.calls = calls;
    this.revocation = revocation;
    this.sequence = sequence;
    this.deadlineNanos = calls.deadline();
  }

  /** Executes the revocation. */
  public CompletableFuture<RevokeAnswer> run() {
    return new QueueReader(calls, revocation.resource(), deadlineNanos)
        .readAll()
        .thenCompose(queue ->
            queue.holders().stream()
                .filter(holder -> holder.grantSequence() == sequence)
                .findFirst()
                .map(this::revoke)
                .orElseGet(() -> completedFuture(new RevokeAnswer.NotHeld())));
  }

  private CompletableFuture<RevokeAnswer> revoke(QueueEntry holder) {
    if (holder.value().minimumHold().isEmpty()) {
      return calls
          .get(calls.paths().session(holder.session()), deadlineNanos)
          .thenCompose(session ->
              session.isPresent()
                  ? addNotice(holder, session.get())
                  : revokeWithoutSessionNode(holder));
    }
    // Without an owner, the holder is gone and only its minimum hold is left to delete.
    return holder.owner() == 0
        ? calls
            .delete(holder.key(), SessionCalls.ANY_VERSION, deadlineNanos)
            .thenApply(deleted -> new RevokeAnswer.HoldEnded())
        : MinimumHolds.rewrite(
                calls, holder, holder.value().withMinimumHold(Optional.empty()), deadlineNanos)
            .thenCompose(written -> run());
  }

  private CompletableFuture<RevokeAnswer> addNotice(QueueEntry holder, Node session) {
    SessionData before = SessionData.parse(session.text());
    SessionData.Notice notice =
        new SessionData.Notice(holder.id(), session.version() + 1, revocation.format());
    boolean alreadyPending =
        before.notices().stream()
            .anyMatch(old -> old.id().equals(notice.id()) && old.text().equals(notice.text()));
    String text = before.with(notice).format();
    if (text.getBytes(UTF_8).length > calls.options().maxBuffer() / 2) {
      return forceOrRefuse(holder, "has too many unacknowledged revocations");
    }
    return calls
        .multi(
            List.of(
                Op.check(holder.key(), (int) holder.version()),
                SessionCalls.set(session.path(), text, session.version())),
            deadlineNanos)
        .thenCompose(result -> result.ok() ? revocationRecorded(holder, alreadyPending) : run());
  }

  private static CompletableFuture<RevokeAnswer> revocationRecorded(
      QueueEntry holder, boolean alreadyPending) {
    return completedFuture(new RevokeAnswer.Noted(holder.id(), alreadyPending));
  }

  private CompletableFuture<RevokeAnswer> revokeWithoutSessionNode(QueueEntry holder) {
    return calls
        .get(holder.key(), deadlineNanos)
        .thenCompose(node ->
            node.isEmpty() ? run() : forceOrRefuse(holder, "is another program, such as Curator"));
  }

  /**
   * Handles a holder that cannot be notified. A forced revocation is reported as recorded, although
   * nothing is written; any other revocation fails.
   */
  private CompletableFuture<RevokeAnswer> forceOrRefuse(QueueEntry holder, String reason) {
    return revocation.force()
        ? revocationRecorded(holder, /* alreadyPending= */ false)
        : failedFuture(
            CallException.refused(
                "the holder "
                    + reason
                    + "; RevokeMode.FORCE releases the lock without notifying it"));
  }
}
