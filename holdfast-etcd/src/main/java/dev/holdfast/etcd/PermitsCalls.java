package dev.holdfast.etcd;

import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.layout.PermitsText;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ResourceId;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Reads and changes how many permits a semaphore has. A change looks at the line first and is made
 * only if nobody has come since; else it is begun anew. It deletes the entries of those who wait in
 * vain from then on.
 */
final class PermitsCalls {

  private static final int TRIES = 50;

  private final Parts parts;
  private final Look look;
  private final long deadlineNanos;

  PermitsCalls(Parts parts, ResourceId semaphore) {
    this.parts = parts;
    this.look = new Look(parts, semaphore);
    this.deadlineNanos = parts.calls().deadline();
  }

  CompletableFuture<Optional<Permits>> permits() {
    return parts
        .calls()
        .repeat(Rpcs.read(look.whole()), deadlineNanos)
        .thenApply(
            answer -> {
              Line line = look.line(answer.steps(), 0);
              return line.isSet()
                  ? Optional.of(new Permits(line.capacity(), Math.toIntExact(line.free())))
                  : Optional.empty();
            });
  }

  CompletableFuture<PermitsAnswer> change(EtcdSession session, PermitsChange change) {
    return change(session, change, TRIES);
  }

  private CompletableFuture<PermitsAnswer> change(
      EtcdSession session, PermitsChange change, int tries) {
    return look.readWithSession(session, deadlineNanos)
        .thenCompose(
            seen -> {
              Line line = look.line(seen.steps(), 1);
              Outcome known = known(line, change);
              if (known != null) {
                return done(known, line.capacity());
              }
              PermitsWrite write = new PermitsWrite(parts, session, change, seen, deadlineNanos);
              return write
                  .run()
                  .thenCompose(
                      result ->
                          switch (result) {
                            case WRITTEN -> done(Outcome.CHANGED, write.permits());
                            case TOMBSTONE ->
                                removeTombstone(session, change, TRIES)
                                    .thenCompose(removed -> done(Outcome.CHANGED, 0));
                            case CONFLICT ->
                                mayRetry(tries)
                                    ? change(session, change, tries - 1)
                                    : CompletableFuture.failedFuture(
                                        parts.errors.unavailable(
                                            "is too busy", look.resource.name(), null));
                          });
            });
  }

  /** Best effort: a tombstone that remains counts as "not set". */
  private CompletableFuture<Void> removeTombstone(
      EtcdSession session, PermitsChange change, int tries) {
    return look.readWithSession(session, deadlineNanos)
        .thenCompose(
            seen ->
                look.line(seen.steps(), 1).permits().filter(PermitsText::deleted).isPresent()
                    ? new PermitsWrite(parts, session, change, seen, deadlineNanos).run()
                    : CompletableFuture.completedFuture(PermitsWrite.Result.WRITTEN))
        .thenCompose(
            result ->
                result != PermitsWrite.Result.WRITTEN && mayRetry(tries)
                    ? removeTombstone(session, change, tries - 1)
                    : CompletableFuture.completedFuture(null))
        .exceptionally(failure -> null);
  }

  private boolean mayRetry(int tries) {
    return tries > 1 && parts.calls().leavesTime(deadlineNanos);
  }

  /** The outcome if nothing is to be written. */
  private static @Nullable Outcome known(Line line, PermitsChange change) {
    if (change.action() == Action.DELETE && line.permits().isPresent()) {
      return null;
    }
    if (!line.isSet()) {
      return change.action() == Action.SET ? null : Outcome.NOT_SET;
    }
    if (line.permits().get().changes().contains(change.id())) {
      return Outcome.CHANGED;
    }
    if (change.action() == Action.SET) {
      return Outcome.ALREADY_SET;
    }
    boolean full = line.permits().get().changes().size() >= PermitsChange.REMEMBERED;
    if (full && !change.age().isZero()) {
      // It may have been among those that are forgotten.
      return Outcome.UNKNOWN;
    }
    long sum = (long) line.capacity() + change.permits();
    return sum < 0 || sum > Integer.MAX_VALUE ? Outcome.OUT_OF_RANGE : null;
  }

  private static CompletableFuture<PermitsAnswer> done(Outcome outcome, int permits) {
    return CompletableFuture.completedFuture(new PermitsAnswer(outcome, permits));
  }
}
