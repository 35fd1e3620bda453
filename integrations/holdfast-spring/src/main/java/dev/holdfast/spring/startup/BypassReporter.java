package dev.holdfast.spring.startup;

import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.support.StrictMode;
import dev.holdfast.spring.support.Warning;
import java.util.function.BooleanSupplier;

/** Reports the ways in which an annotated method can run without its lock. */
public final class BypassReporter {

  private final BooleanSupplier warn;
  private final StrictMode strict;

  /**
   * Creates the reporter.
   *
   * @param warn whether to warn about calls that bypass the proxy
   */
  public BypassReporter(BooleanSupplier warn, StrictMode strict) {
    this.strict = strict;
    this.warn = warn;
  }

  /** Fails startup for a fenced method or in strict mode, and otherwise logs a warning. */
  void report(boolean fenced, Warning problem, String place, Object... arguments) {
    if (fenced) {
      throw FencedMethod.unfenceableError("A method", problem.format(arguments));
    }
    if (problem == Warning.TRANSACTION_OUTSIDE_LOCK || warn.getAsBoolean()) {
      strict.log(problem, place, arguments);
    }
    strict.check(problem, place, arguments);
  }
}
