package dev.holdfast.redis.latch;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.LatchScripts;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.CompletionStage;
import java.util.function.LongConsumer;

/**
 * The count-down latch operations of a session. A Lua script does a bounded amount of work per
 * call, so it is repeated until it reports that it has finished.
 */
public final class LatchOperations {

  private final ShardKeys shardKeys;
  private final SessionScriptRunner session;
  private final LongConsumer sequenceObserver;

  public LatchOperations(
      ShardKeys shardKeys, SessionScriptRunner session, LongConsumer sequenceObserver) {
    this.shardKeys = shardKeys;
    this.session = session;
    this.sequenceObserver = sequenceObserver;
  }

  public CompletionStage<LatchAnswer> execute(LatchRequest request) {
    LatchKeys keys = shardKeys.latch(request.latch());
    return session
        .runScript(
            request.latch().name(),
            new LatchAnswer.Gone(),
            (runner, caller) -> LatchScripts.execute(runner, keys, caller, request))
        .thenApply(this::observeRound);
  }

  /**
   * Passes the latch's round number to the observer, which tracks the highest sequence number seen.
   * A round is one use of a latch, from setting its count until it ends. Rounds and lock grants are
   * numbered by the same counter.
   */
  private LatchAnswer observeRound(LatchAnswer answer) {
    if (answer instanceof LatchAnswer.Applied applied) {
      sequenceObserver.accept(applied.state().round());
    } else if (answer instanceof LatchAnswer.Other roundMismatch) {
      sequenceObserver.accept(roundMismatch.state().round());
    }
    return answer;
  }

  public CompletionStage<ReleaseAnswer> cancelAwait(ResourceId latch, RequestId id) {
    LatchKeys keys = shardKeys.latch(latch);
    return session.runScript(
        latch.name(),
        new ReleaseAnswer(Outcome.GONE, /* heldByOther= */ false),
        (runner, caller) -> LatchScripts.removeWaiter(runner, keys, caller, id));
  }
}
