package dev.holdfast.cli.run;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.cli.report.ExitCode;
import dev.holdfast.embedded.EmbeddedRedisException;

/**
 * The exit code and message for an exception. The library's messages contain no secrets, so they
 * are printed as they are.
 */
public record Failure(ExitCode code, String message) {

  /** Like {@link #of}, and adds where the connection settings came from, unless that is empty. */
  public static Failure ofConnecting(Throwable cause, String sources) {
    Failure failure = of(cause);
    return sources.isEmpty()
        ? failure
        : new Failure(failure.code, failure.message + " (" + sources + ")");
  }

  /** Maps an exception to its exit code and message. */
  public static Failure of(Throwable cause) {
    String message = String.valueOf(cause.getMessage());
    return switch (cause) {
      case LockNotAcquiredException _ -> new Failure(ExitCode.BUSY, message);
      case IllegalArgumentException _ -> new Failure(ExitCode.USAGE, message);
      case StoreUnavailableException _, StoreRefusedException _, EmbeddedRedisException _ ->
          new Failure(ExitCode.UNAVAILABLE, message);
      default -> new Failure(ExitCode.INTERNAL, "internal error: " + cause);
    };
  }
}
