package dev.holdfast.redis.script;

import dev.holdfast.redis.layout.ShardKeys;
import java.util.concurrent.CompletionStage;

/** Calls {@code revoke-lease-1.lua}. */
public final class RevokeLease {

  private static final Script SCRIPT = Script.REVOKE_LEASE;

  private RevokeLease() {}

  /** The script's reply. */
  public enum Answer {
    /** The revocation is recorded, and is repeated to the holder until acknowledged. */
    NOTED,
    /** The revocation was already recorded; the holder is notified again. */
    PENDING,
    /** The session has too many pending revocations. */
    FULL,
    /** The session has ended. */
    GONE
  }

  /**
   * Records a revocation in the holder's session.
   *
   * @param session the holder's session
   * @param note the encoded revocation
   */
  public static CompletionStage<Answer> call(
      ScriptRunner runner, ShardKeys keys, String session, String note) {
    return runner.run(SCRIPT, keys.forSession(), session, note).thenApply(RevokeLease::parse);
  }

  static Answer parse(String line) {
    return switch (line) {
      case "noted" -> Answer.NOTED;
      case "pending" -> Answer.PENDING;
      case "full" -> Answer.FULL;
      case "gone" -> Answer.GONE;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
