package dev.holdfast.guard.fence.call;

import java.util.List;

/**
 * Recognizes the commit of a table id generator, which uses a transaction of its own. That commit
 * is checked like any other, but it only skips ids, so the call can still be retried after it.
 */
final class IdGenerators {

  private static final List<String> CLASSES =
      List.of(
          "org.hibernate.id.",
          "org.eclipse.persistence.internal.sequencing.",
          "org.springframework.jdbc.support.incrementer.");

  /** Enough for our proxy, the wrappers around it, and the generator's transaction helper. */
  private static final int MAX_FRAMES = 24;

  private IdGenerators() {}

  static boolean isCommitting() {
    return StackWalker.getInstance()
        .walk(frames ->
            frames
                .limit(MAX_FRAMES)
                .anyMatch(it -> CLASSES.stream().anyMatch(it.getClassName()::startsWith)));
  }
}
