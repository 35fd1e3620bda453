package dev.holdfast.redis.script;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * Combines acquire and release calls into one call of {@code batch-locks-1.lua}, or extensions into
 * one of {@code batch-extensions-1.lua}. Not thread-safe.
 */
public final class LockCallBatch {
  /**
   * The maximum batch size, which keeps an uncontended batch below a millisecond of server time.
   */
  public static final int MAX_OPERATIONS = 64;

  /**
   * The number of leading arguments that all calls share: the session id and the epoch (the number
   * of the session's current connection).
   */
  private static final int COMMON_ARGUMENTS = 2;

  private final boolean extensions;
  private final List<String> keys = new ArrayList<>();
  private final List<String> arguments = new ArrayList<>();
  // One digit per call: the number of its own arguments. Sent after the common arguments, except
  // for extensions, which all have the same number.
  private final StringBuilder argumentCounts = new StringBuilder();

  /** Starts an empty batch, for calls of a supported script and of those that combine with it. */
  public LockCallBatch(Script script) {
    extensions = script == Script.EXTEND_LEASE_TIME;
  }

  /** Whether calls of a script can be batched. */
  public static boolean supports(Script script) {
    return script == Script.REQUEST_LOCK
        || script == Script.RELEASE_LOCK
        || script == Script.EXTEND_LEASE_TIME;
  }

  /** Whether a call of {@code next} can be in the batch of a supported call of {@code first}. */
  public static boolean combines(Script first, Script next) {
    return supports(next)
        && (first == Script.EXTEND_LEASE_TIME) == (next == Script.EXTEND_LEASE_TIME);
  }

  /** Whether the arguments of two supported calls name the same session and epoch. */
  public static boolean haveSameSession(String[] first, String[] second) {
    return Arrays.equals(first, 0, COMMON_ARGUMENTS, second, 0, COMMON_ARGUMENTS);
  }

  /** Appends a supported call. All calls in a batch must have the same session and epoch. */
  public void add(String[] callKeys, String[] callArguments) {
    if (keys.isEmpty()) {
      keys.add(callKeys[0]);
      arguments.addAll(List.of(callArguments[0], callArguments[1]));
    }
    for (int i = 1; i < callKeys.length; i++) {
      keys.add(callKeys[i]);
    }
    for (int i = COMMON_ARGUMENTS; i < callArguments.length; i++) {
      arguments.add(callArguments[i]);
    }
    argumentCounts.append(callArguments.length - COMMON_ARGUMENTS);
  }

  /**
   * Sends the batch, once, and returns the replies in order. A call whose reply is empty or missing
   * must be resent separately.
   */
  public CompletionStage<List<String>> call(ScriptRunner runner) {
    String[] allKeys = keys.toArray(String[]::new);
    if (extensions) {
      return runner
          .run(Script.BATCH_EXTENSIONS, allKeys, arguments.toArray(String[]::new))
          .thenApply(ExtensionBatch::replies);
    }
    arguments.add(COMMON_ARGUMENTS, argumentCounts.toString());
    return runner.runForList(Script.BATCH_LOCKS, allKeys, arguments.toArray(String[]::new));
  }
}
