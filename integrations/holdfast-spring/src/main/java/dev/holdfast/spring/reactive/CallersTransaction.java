package dev.holdfast.spring.reactive;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Libraries;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import reactor.util.context.ContextView;

/** Warns about a lock that is acquired inside a reactive transaction. Thread-safe. */
public final class CallersTransaction {

  private static final boolean SPRING_TX_PRESENT =
      Libraries.hasClass("org.springframework.transaction.reactive.TransactionContext");

  private CallersTransaction() {}

  /**
   * Checks whether the caller's transaction will commit only after the lock is released. An
   * annotated method reports that itself, because it may be exempt.
   *
   * @param caller the Reactor context of the call's subscriber
   * @param methodName the annotated method; null for a Kotlin {@code withLock} block, which is
   *     reported once per transaction name
   * @return the transaction's name, or empty if it has none; null unless the release is early
   */
  public static @Nullable String check(ContextView caller, @Nullable String methodName) {
    TransactionContext transaction =
        SPRING_TX_PRESENT ? caller.getOrDefault(TransactionContext.class, null) : null;
    if (transaction == null
        || !transaction.isActualTransactionActive()
        || transaction.isCurrentTransactionReadOnly()) {
      return null;
    }
    if (methodName == null) {
      String subject =
          "withLock in "
              + Objects.requireNonNullElse(transaction.getCurrentTransactionName(), "a coroutine");
      Reporter.LOG_ONLY.report(Warning.EARLY_REACTIVE_RELEASE, subject);
    }
    return Objects.requireNonNullElse(transaction.getCurrentTransactionName(), "");
  }
}
