package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LockKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code sweep-lock-5.lua}. */
public final class SweepLock {

  private SweepLock() {}

  /** Removes what is no longer needed of a lock or semaphore. */
  public static CompletionStage<SweepReply> call(ScriptRunner runner, LockKeys keys) {
    return runner.run(Script.SWEEP_LOCK, keys.forRequests()).thenApply(SweepLock::parse);
  }

  static SweepReply parse(String line) {
    return SweepReply.parse(Script.SWEEP_LOCK, line);
  }
}
