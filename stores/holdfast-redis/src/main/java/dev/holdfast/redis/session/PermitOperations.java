package dev.holdfast.redis.session;

import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.script.LockScripts;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsAnswer.Outcome;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ShrinkAnswer;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Releases some of the permits that a request holds ({@code shrink}), and changes a semaphore's
 * total permits. A Lua script does a bounded amount of work per call, so it is repeated until it
 * reports that it has finished.
 */
final class PermitOperations {

  private final ShardContext shard;
  private final RedisSession session;

  PermitOperations(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    LockKeys keys = shard.keys.lock(resource);
    return session.runScript(
        resource.name(),
        ShrinkAnswer.NOT_HOLDING,
        (runner, caller) -> LockScripts.shrink(runner, keys, caller, id, units));
  }

  CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return changePermits(change, change.age().toMillis());
  }

  private CompletionStage<PermitsAnswer> changePermits(PermitsChange change, long ageMillis) {
    String name = change.semaphore().name();
    LockKeys keys = shard.keys.lock(change.semaphore());
    PermitsAnswer sessionGone = new PermitsAnswer(Outcome.GONE, 0);
    return session.call(
        name,
        sessionGone,
        state ->
            LockScripts.changePermits(state.connection(), keys, state.identity(), change, ageMillis)
                .thenCompose(result ->
                    result.mustRepeat()
                        ? changePermits(change, LockScripts.ALREADY_APPLIED)
                            .thenApply(PermitOperations::resultOfRepeatedCall)
                        : CompletableFuture.completedFuture(
                            session.unwrapResult(state, name, sessionGone, result))));
  }

  /**
   * Adjusts the result of a repeated call. The first call already applied the change, so the change
   * succeeded even if the semaphore has since been deleted.
   */
  private static PermitsAnswer resultOfRepeatedCall(PermitsAnswer last) {
    return last.outcome() == Outcome.NOT_SET ? new PermitsAnswer(Outcome.CHANGED, 0) : last;
  }
}
