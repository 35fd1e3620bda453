package dev.holdfast.redis.script;

import static dev.holdfast.redis.script.ScriptResult.run;

import dev.holdfast.redis.layout.LatchKeys;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.LatchState;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RequestId;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** Calls the scripts of a count-down latch. */
public final class LatchScripts {

  private LatchScripts() {}

  /**
   * Runs the script for a latch request: await, set the count, count down, delete or inspect. A
   * request's round identifies one use of the latch, from setting the count until it reaches zero.
   */
  public static CompletionStage<ScriptResult<LatchAnswer>> execute(
      ScriptRunner runner, LatchKeys latch, SessionIdentity caller, LatchRequest request) {
    Function<ScriptReply, LatchAnswer> parser = LatchScripts::parseAnswer;
    String[] keys = latch.forUpdate();
    String id = request.id().value();
    if (request instanceof LatchRequest.Await) {
      return run(runner, caller, Script.AWAIT_LATCH, parser, keys, id);
    }
    if (request instanceof LatchRequest.SetCount set) {
      return run(runner, caller, Script.SET_LATCH, parser, keys, id, set.round(), set.count());
    }
    if (request instanceof LatchRequest.CountDown countDown) {
      return run(runner, caller, Script.COUNT_LATCH_DOWN, parser, keys, id, countDown.round());
    }
    if (request instanceof LatchRequest.Delete delete) {
      return run(runner, caller, Script.DELETE_LATCH, parser, keys, delete.round());
    }
    // The remaining request type, LatchRequest.Look, only reads the latch.
    return run(runner, caller, Script.INSPECT_LATCH, parser, latch.forInspection());
  }

  private static LatchAnswer parseAnswer(ScriptReply reply) {
    boolean roundMismatch = reply.prefix().equals("other ");
    return roundMismatch
        ? new LatchAnswer.Other(parseState(reply, "other "))
        : new LatchAnswer.Applied(parseState(reply, "applied "));
  }

  private static LatchState parseState(ScriptReply reply, String prefix) {
    if (!reply.prefix().equals(prefix)) {
      throw reply.unexpected();
    }
    return new LatchState(
        reply.toLong(reply.word(1)), reply.toLong(reply.word(2)), reply.toLong(reply.textFrom(3)));
  }

  /** Removes a waiter that no longer awaits the latch. */
  public static CompletionStage<ScriptResult<ReleaseAnswer>> removeWaiter(
      ScriptRunner runner, LatchKeys keys, SessionIdentity caller, RequestId id) {
    return run(
        runner,
        caller,
        Script.CANCEL_LATCH_AWAIT,
        LatchScripts::parseLeave,
        keys.forCancelAwait(),
        id.value());
  }

  private static ReleaseAnswer parseLeave(ScriptReply reply) {
    boolean found = reply.toBoolean(reply.text(), "left", "absent");
    return new ReleaseAnswer(
        found ? Outcome.RELEASED : Outcome.NOT_HOLDING, /* heldByOther= */ false);
  }

  /** Reads the remaining count. Needs no session. */
  public static CompletionStage<Long> readCount(ScriptRunner runner, LatchKeys keys) {
    return ScriptReply.run(
        runner,
        Script.READ_LATCH,
        reply -> parseState(reply, "applied ").count(),
        keys.forReading());
  }
}
