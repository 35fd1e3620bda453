package dev.holdfast.redis.script;

import dev.holdfast.spi.Request;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Combines acquire and release calls into one call of {@code batch-locks-1.lua}, extensions into
 * one of {@code batch-extensions-1.lua}, or checks of a grant into one of {@code
 * batch-checks-1.lua}. Not thread-safe.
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

  private static final String ALL_UNITS = Integer.toString(Request.ALL);

  private final Script batchScript;
  private final List<String> keys = new ArrayList<>();
  private final List<String> arguments = new ArrayList<>();
  // One digit per call: the number of its own arguments. Sent after the common arguments, and only
  // for acquires and releases, whose numbers differ.
  private final StringBuilder argumentCounts = new StringBuilder();

  /** Starts an empty batch for a result of {@link #scriptFor}. */
  public LockCallBatch(Script batchScript) {
    this.batchScript = batchScript;
  }

  /** The script that runs such a call in a batch; null if there is none. */
  public static @Nullable Script scriptFor(Script script, String[] callArguments) {
    if (script == Script.REQUEST_LOCK || script == Script.RELEASE_LOCK) {
      return Script.BATCH_LOCKS;
    }
    if (script == Script.RELEASE_SOME_UNITS) {
      return callArguments[callArguments.length - 1].equals(ALL_UNITS) ? Script.BATCH_CHECKS : null;
    }
    return script == Script.EXTEND_LEASE_TIME ? Script.BATCH_EXTENSIONS : null;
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
    if (batchScript != Script.BATCH_LOCKS) {
      String success = batchScript == Script.BATCH_CHECKS ? "shrunk" : "stored";
      return runner
          .run(batchScript, allKeys, arguments.toArray(String[]::new))
          .thenApply(letters -> replies(letters, success));
    }
    arguments.add(COMMON_ARGUMENTS, argumentCounts.toString());
    return runner.runForList(Script.BATCH_LOCKS, allKeys, arguments.toArray(String[]::new));
  }

  /** Expands a reply of letters into those of separate calls; an error becomes an empty one. */
  static List<String> replies(String letters, String success) {
    return letters
        .chars()
        .mapToObj(letter ->
            switch (letter) {
              case 's' -> success;
              case 'n' -> "not-holding";
              default -> "";
            })
        .toList();
  }
}
