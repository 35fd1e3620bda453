package dev.holdfast.redis.script;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;

/** Builds a call of {@code batch-locks-1.lua} from acquires and releases. Not thread-safe. */
public final class BatchLocks {
  /** Keeps an uncontended batch below a millisecond of server time. */
  public static final int OPERATIONS_MAX = 64;

  /** Session and epoch, which all operations of a batch share. */
  private static final int COMMON = 2;

  private final List<String> keys = new ArrayList<>();
  private final List<String> arguments = new ArrayList<>();
  private final StringBuilder sizes = new StringBuilder();

  /** Starts an empty batch. */
  public BatchLocks() {}

  /** Whether calls of a script can be batched. */
  public static boolean supports(Script script) {
    return script == Script.REQUEST_LOCK || script == Script.RELEASE_LOCK;
  }

  /** Whether the arguments of two supported calls name the same session and epoch. */
  public static boolean sameCaller(String[] first, String[] second) {
    return Arrays.equals(first, 0, COMMON, second, 0, COMMON);
  }

  /** Appends a supported call of the same caller. */
  public void add(String[] callKeys, String[] callArguments) {
    if (keys.isEmpty()) {
      keys.add(callKeys[0]);
      arguments.addAll(List.of(callArguments[0], callArguments[1], ""));
    }
    for (int i = 1; i < callKeys.length; i++) {
      keys.add(callKeys[i]);
    }
    for (int i = COMMON; i < callArguments.length; i++) {
      arguments.add(callArguments[i]);
    }
    sizes.append(callArguments.length - COMMON);
  }

  /** Returns the replies in order. A call whose reply is empty or missing must be sent alone. */
  public CompletionStage<List<String>> call(ScriptRunner runner) {
    arguments.set(COMMON, sizes.toString());
    return runner.list(
        Script.BATCH_LOCKS, keys.toArray(String[]::new), arguments.toArray(String[]::new));
  }
}
