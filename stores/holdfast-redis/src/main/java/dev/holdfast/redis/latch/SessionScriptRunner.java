package dev.holdfast.redis.latch;

import dev.holdfast.redis.script.ScriptResult;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SessionIdentity;
import java.util.concurrent.CompletionStage;
import java.util.function.BiFunction;

/** Runs scripts on behalf of a session, over its current connection. Thread-safe. */
public interface SessionScriptRunner {

  /**
   * Runs a Lua script. A script does a bounded amount of work per call, so it is repeated until it
   * reports that it has finished.
   *
   * @param lockName the resource that error messages name; empty if none
   * @param ifEnded the result if the session has ended
   */
  <T> CompletionStage<T> runScript(
      String lockName,
      T ifEnded,
      BiFunction<ScriptRunner, SessionIdentity, CompletionStage<ScriptResult<T>>> script);
}
