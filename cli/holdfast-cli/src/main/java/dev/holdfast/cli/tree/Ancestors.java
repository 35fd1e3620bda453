package dev.holdfast.cli.tree;

import java.util.Optional;
import java.util.function.LongPredicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Inspects the ancestors of this process. */
public final class Ancestors {

  private static final Pattern IGNORED_SIGNALS_LINE =
      Pattern.compile("(?m)^SigIgn:\\s*\\p{XDigit}*(\\p{XDigit})$");
  private static final int SIGINT_BIT = 2;

  private Ancestors() {}

  /**
   * Whether this process is a foreground descendant of a process whose pid matches the predicate. A
   * background job is recognized by ignoring SIGINT although the ancestor does not, because a shell
   * without job control starts background jobs that way.
   */
  public static boolean runsInForegroundOf(LongPredicate isAncestorPid) {
    ProcessHandle self = ProcessHandle.current();
    Optional<ProcessHandle> ancestor = self.parent();
    while (ancestor.isPresent() && !isAncestorPid.test(ancestor.get().pid())) {
      ancestor = ancestor.get().parent();
    }
    return ancestor.isPresent() && (!ignoresSigint(self) || ignoresSigint(ancestor.get()));
  }

  private static boolean ignoresSigint(ProcessHandle process) {
    Matcher mask =
        IGNORED_SIGNALS_LINE.matcher(
            ProcessInfo.of(process.pid()).map(it -> it.read("status")).orElse(""));
    return mask.find() && (Integer.parseInt(mask.group(1), 16) & SIGINT_BIT) != 0;
  }
}
