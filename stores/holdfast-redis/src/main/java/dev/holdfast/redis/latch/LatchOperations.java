package dev.holdfast.redis.latch;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.redis.script.AwaitLatch;
import dev.holdfast.redis.script.Caller;
import dev.holdfast.redis.script.CountLatchDown;
import dev.holdfast.redis.script.DeleteLatch;
import dev.holdfast.redis.script.InspectLatch;
import dev.holdfast.redis.script.LatchReply;
import dev.holdfast.redis.script.LeaveLatch;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SetLatch;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.redis.session.SessionState;
import dev.holdfast.redis.session.ShardContext;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import java.util.concurrent.CompletableFuture;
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
    return session.<LatchAnswer>call(
        request.latch().name(), new LatchAnswer.Gone(), state -> execute(state, request));
  }

  private CompletionStage<LatchAnswer> execute(SessionState state, LatchRequest request) {
    return runScript(state.connection(), shard.keys.latch(request.latch()), state.caller(), request)
        .thenCompose(
            reply ->
                reply == LatchReply.Plain.MORE
                    ? execute(request)
                    : CompletableFuture.completedFuture(toAnswer(state, request.latch(), reply)));
  }

  private static CompletionStage<LatchReply> runScript(
      ScriptRunner runner, LatchKeys keys, Caller caller, LatchRequest request) {
    String id = request.id().value();
    if (request instanceof LatchRequest.Await) {
      return AwaitLatch.call(runner, keys, caller, id);
    }
    if (request instanceof LatchRequest.SetCount set) {
      return SetLatch.call(runner, keys, caller, id, set.round(), set.count());
    }
    if (request instanceof LatchRequest.CountDown countDown) {
      return CountLatchDown.call(runner, keys, caller, id, countDown.round());
    }
    if (request instanceof LatchRequest.Delete delete) {
      return DeleteLatch.call(runner, keys, caller, delete.round());
    }
    return InspectLatch.call(runner, keys, caller);
  }

  private LatchAnswer toAnswer(SessionState state, ResourceId latch, LatchReply reply) {
    if (reply instanceof LatchReply.Applied applied) {
      shard.observeSequence(applied.state().round());
      return new LatchAnswer.Applied(applied.state());
    }
    if (reply instanceof LatchReply.Other other) {
      shard.observeSequence(other.state().round());
      return new LatchAnswer.Other(other.state());
    }
    return switch ((LatchReply.Plain) reply) {
      case GONE -> {
        session.markGone(state);
        yield new LatchAnswer.Gone();
      }
      case EXHAUSTED -> throw shard.errors.sequenceExhausted(latch.name());
      case STALE -> throw session.staleConnectionError(latch.name());
      case MORE -> throw new IllegalStateException("Handled before");
    };
  }

  public CompletionStage<ReleaseAnswer> cancelAwait(ResourceId latch, RequestId id) {
    return session.call(
        latch.name(),
        new ReleaseAnswer(Outcome.GONE, false),
        state ->
            LeaveLatch.call(state.connection(), shard.keys.latch(latch), state.caller(), id.value())
                .thenApply(reply -> toReleaseAnswer(state, latch, reply)));
  }

  private ReleaseAnswer toReleaseAnswer(
      SessionState state, ResourceId latch, LeaveLatch.Answer reply) {
    return switch (reply) {
      case LEFT -> new ReleaseAnswer(Outcome.RELEASED, false);
      case ABSENT -> new ReleaseAnswer(Outcome.NOT_HOLDING, false);
      case GONE -> {
        session.markGone(state);
        yield new ReleaseAnswer(Outcome.GONE, false);
      }
      case STALE -> throw session.staleConnectionError(latch.name());
    };
  }
}
