package dev.holdfast.redis.latch;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.redis.script.LatchScripts;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.redis.session.ShardContext;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.CompletionStage;

/** The latch operations of a session. A script is repeated while it reports remaining work. */
public final class LatchOperations {

  private final ShardContext shard;
  private final RedisSession session;

  public LatchOperations(ShardContext shard, RedisSession session) {
    this.shard = shard;
    this.session = session;
  }

  public CompletionStage<LatchAnswer> execute(LatchRequest request) {
    LatchKeys keys = shard.keys.latch(request.latch());
    return session
        .runScript(
            request.latch().name(),
            new LatchAnswer.Gone(),
            state -> LatchScripts.execute(state.connection(), keys, state.caller(), request))
        .thenApply(this::observeRound);
  }

  /** Rounds and grants are numbered by the same counter. */
  private LatchAnswer observeRound(LatchAnswer answer) {
    if (answer instanceof LatchAnswer.Applied applied) {
      shard.observeSequence(applied.state().round());
    } else if (answer instanceof LatchAnswer.Other other) {
      shard.observeSequence(other.state().round());
    }
    return answer;
  }

  public CompletionStage<ReleaseAnswer> cancelAwait(ResourceId latch, RequestId id) {
    LatchKeys keys = shard.keys.latch(latch);
    return session.runScript(
        latch.name(),
        new ReleaseAnswer(Outcome.GONE, false),
        state -> LatchScripts.leave(state.connection(), keys, state.caller(), id));
  }
}
