package dev.holdfast.redis.script;

import java.util.Arrays;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The result of a script that runs in a session: a value, or one of the statuses that all such
 * scripts share.
 *
 * @param value the parsed reply; null if the reply consists only of the status
 */
public record ScriptResult<T>(Status status, @Nullable T value) {

  /** How a call ended. */
  public enum Status {
    /** The call is complete, and has a value. */
    DONE,
    /** The script reached its work limit; repeat the call. */
    MORE,
    /** The sequence numbers, from which fencing tokens are derived, have reached their maximum. */
    EXHAUSTED,
    /** Nothing is granted, because holders are reclaiming their leases after a crash. */
    GRACE,
    /** The session has ended. */
    GONE,
    /** The server has lost the session with its data, so the leases may be reclaimable. */
    FORGOTTEN,
    /** The call came from a connection that a newer one has replaced. */
    STALE
  }

  /**
   * Runs a script whose first two arguments are the session id and the epoch (the number of the
   * session's current connection).
   */
  static <T> CompletionStage<ScriptResult<T>> run(
      ScriptRunner runner,
      SessionIdentity caller,
      Script script,
      Function<ScriptReply, T> parser,
      String[] keys,
      Object... arguments) {
    Object[] allArguments =
        Arrays.copyOf(new Object[] {caller.session(), caller.epoch()}, 2 + arguments.length);
    System.arraycopy(arguments, 0, allArguments, 2, arguments.length);
    return ScriptReply.run(runner, script, reply -> parse(reply, parser), keys, allArguments);
  }

  private static <T> ScriptResult<T> parse(ScriptReply reply, Function<ScriptReply, T> parser) {
    return switch (reply.text()) {
      case "more", "exhausted", "grace", "gone", "forgotten", "stale" ->
          new ScriptResult<>(reply.toEnum(reply.text(), Status.class), null);
      // A release reports its outcome even if it has to be repeated.
      case "released more", "not-holding more" ->
          new ScriptResult<>(Status.MORE, parser.apply(reply));
      default -> new ScriptResult<>(Status.DONE, parser.apply(reply));
    };
  }

  /** Whether the script reached its work limit, so that the call must be repeated. */
  public boolean mustRepeat() {
    return status == Status.MORE;
  }

  /** Returns the value, or throws {@link IllegalStateException} if there is none. */
  public T get() {
    if (value == null) {
      throw new IllegalStateException("The script rejected the call: " + status);
    }
    return value;
  }

  /** Converts the value, if there is one. */
  public <U> ScriptResult<U> map(Function<T, U> mapper) {
    return new ScriptResult<>(status, value == null ? null : mapper.apply(value));
  }
}
