package dev.holdfast.redis.driver;

import dev.holdfast.redis.error.RedisErrors;
import io.lettuce.core.RedisCommandExecutionException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Removes passwords from errors. Redis echoes the arguments of an unknown command, which for {@code
 * AUTH} and {@code HELLO} include the password.
 */
final class PasswordRedactor {

  private static final Pattern UNKNOWN_LOGIN_COMMAND =
      Pattern.compile("(?i)ERR unknown command .(auth|hello).");

  private PasswordRedactor() {}

  /**
   * Replaces an error that echoes a login command, including its causes, with an error that omits
   * the arguments.
   */
  static <T> CompletionStage<T> redact(CompletionStage<T> connecting) {
    return connecting.exceptionallyCompose(failure -> {
      Matcher echo = UNKNOWN_LOGIN_COMMAND.matcher(RedisErrors.serverError(failure).orElse(""));
      return CompletableFuture.failedFuture(
          echo.find() ? new RedisCommandExecutionException(echo.group()) : failure);
    });
  }
}
