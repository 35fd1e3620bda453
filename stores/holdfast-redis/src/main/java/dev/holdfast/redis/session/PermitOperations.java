package dev.holdfast.redis.session;

import dev.holdfast.redis.script.ChangePermits;
import dev.holdfast.redis.script.RequestLock.Units;
import dev.holdfast.redis.script.ShrinkLock;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.ShrinkAnswer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Releases part of a grant's units, and changes the permits of semaphores. A script is repeated
 * while it reports remaining work.
 */
final class PermitOperations {

  private final ShardContext shard;
  private final RedisSession session;

  PermitOperations(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  /** Converts a request's units to their script argument. */
  static Units unitsOf(Request request) {
    if (request.units() == Request.WHAT_IS_FREE) {
      return Units.FREE;
    }
    boolean all = request.units() == Request.ALL && request.resource().kind() == ResourceKind.LOCK;
    return all ? Units.ALL : Units.of(request.units());
  }

  CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return session.call(
        resource.name(),
        ShrinkAnswer.NOT_HOLDING,
        state ->
            ShrinkLock.call(
                    state.connection(),
                    shard.keys.lock(resource),
                    state.caller(),
                    id.value(),
                    units)
                .thenCompose(
                    reply ->
                        switch (reply) {
                          case SHRUNK -> completed(ShrinkAnswer.SHRUNK);
                          case NOT_HOLDING -> completed(ShrinkAnswer.NOT_HOLDING);
                          case MORE -> shrink(resource, id, units);
                          case GONE -> {
                            session.markGone(state);
                            yield completed(ShrinkAnswer.NOT_HOLDING);
                          }
                          case STALE -> throw session.staleConnectionError(resource.name());
                        }));
  }

  CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return changePermits(change, change.age().toMillis());
  }

  private CompletionStage<PermitsAnswer> changePermits(PermitsChange change, long ageMillis) {
    ChangePermits.Action action =
        switch (change.action()) {
          case SET -> ChangePermits.Action.SET;
          case ADD -> ChangePermits.Action.ADD;
          case DELETE -> ChangePermits.Action.DELETE;
        };
    return session.call(
        change.semaphore().name(),
        new PermitsAnswer(Outcome.GONE, 0),
        state ->
            ChangePermits.call(
                    state.connection(),
                    shard.keys.lock(change.semaphore()),
                    state.caller(),
                    change.id().value(),
                    action,
                    change.permits(),
                    ageMillis)
                .thenCompose(reply -> toPermitsAnswer(state, change, reply)));
  }

  private CompletionStage<PermitsAnswer> toPermitsAnswer(
      SessionState state, PermitsChange change, ChangePermits.Answer reply) {
    if (reply instanceof ChangePermits.Answer.Changed changed) {
      return completed(new PermitsAnswer(Outcome.CHANGED, changed.permits()));
    }
    if (reply instanceof ChangePermits.Answer.AlreadySet alreadySet) {
      return completed(new PermitsAnswer(Outcome.ALREADY_SET, alreadySet.permits()));
    }
    if (reply instanceof ChangePermits.Answer.OutOfRange outOfRange) {
      return completed(new PermitsAnswer(Outcome.OUT_OF_RANGE, outOfRange.permits()));
    }
    return switch ((ChangePermits.Answer.Plain) reply) {
      case NOT_SET -> completed(new PermitsAnswer(Outcome.NOT_SET, 0));
      case UNKNOWN -> completed(new PermitsAnswer(Outcome.UNKNOWN, 0));
      case MORE ->
          changePermits(change, ChangePermits.ALREADY_APPLIED)
              .thenApply(PermitOperations::afterPartialChange);
      case GONE -> {
        session.markGone(state);
        yield completed(new PermitsAnswer(Outcome.GONE, 0));
      }
      case STALE -> throw session.staleConnectionError(change.semaphore().name());
    };
  }

  /**
   * If the permits are unset after a call that changed them, that call or a later one deleted them.
   */
  private static PermitsAnswer afterPartialChange(PermitsAnswer last) {
    return last.outcome() == Outcome.NOT_SET ? new PermitsAnswer(Outcome.CHANGED, 0) : last;
  }

  private static <T> CompletionStage<T> completed(T reply) {
    return CompletableFuture.completedFuture(reply);
  }
}
