package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.LatchKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code sweep-latch-4.lua}. */
public final class SweepLatch {

  private SweepLatch() {}

  /** Removes what is no longer needed of a latch. */
  public static CompletionStage<SweepReply> call(ScriptRunner runner, LatchKeys keys) {
    return runner.run(Script.SWEEP_LATCH, keys.forRounds()).thenApply(SweepLatch::parse);
  }

  static SweepReply parse(String line) {
    return SweepReply.parse(Script.SWEEP_LATCH, line);
  }
}
