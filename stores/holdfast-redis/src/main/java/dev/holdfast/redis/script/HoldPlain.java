package dev.holdfast.redis.script;

import java.util.concurrent.CompletionStage;

/** Calls {@code hold-plain-3.lua}. */
public final class HoldPlain {

  private static final Script SCRIPT = Script.HOLD_PLAIN;

  private HoldPlain() {}

  /** The keys of a lock, and the value and sequence number that identify a lease. */
  public record Target(String key, String counter, String state, String value, long number) {}

  /**
   * A minimum hold.
   *
   * @param edition orders the holds of one lease; a node keeps the highest
   * @param millisLeft how long it lasts; 0 for none
   * @param ceilingMillis how long the key can last at most
   */
  public record Hold(int edition, long millisLeft, long ceilingMillis) {

    /** Replaces any other hold by none. */
    public static final Hold REVOKED = new Hold(Integer.MAX_VALUE, 0, 0);
  }

  /** Extends a lease; stores a missing or expired one only if {@code restore} is set. */
  public static CompletionStage<ExtendPlain.Answer> extend(
      ScriptRunner runner, Target target, Hold hold, long millis, boolean restore) {
    return runner
        .run(
            SCRIPT,
            new String[] {target.key(), target.counter(), target.state()},
            target.value(),
            Long.toString(millis),
            Long.toString(target.number()),
            restore ? "1" : "0",
            Integer.toString(hold.edition()),
            Long.toString(hold.millisLeft()),
            Long.toString(hold.ceilingMillis()))
        .thenApply(HoldPlain::parse);
  }

  /** Releases a lease, and leaves its key for the rest of the minimum hold. */
  public static CompletionStage<FreePlain.Answer> release(
      ScriptRunner runner, Target target, Hold hold) {
    return extend(runner, target, hold, 0, /* restore= */ false)
        .thenApply(
            reply ->
                switch (reply) {
                  case EXTENDED, RESTORED -> FreePlain.Answer.FREED;
                  case NONE -> FreePlain.Answer.NONE;
                  case OTHER -> FreePlain.Answer.OTHER;
                });
  }

  static ExtendPlain.Answer parse(String line) {
    return switch (line) {
      case "updated" -> ExtendPlain.Answer.EXTENDED;
      case "none" -> ExtendPlain.Answer.NONE;
      case "other" -> ExtendPlain.Answer.OTHER;
      default -> throw Words.unknown(SCRIPT, line);
    };
  }
}
