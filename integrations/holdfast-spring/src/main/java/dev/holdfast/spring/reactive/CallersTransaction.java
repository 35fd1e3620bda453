package dev.holdfast.spring.reactive;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.reactive.TransactionContext;
import org.springframework.util.ClassUtils;
import reactor.util.context.ContextView;

/** Warns about a lock that is acquired inside a reactive transaction. Thread-safe. */
public final class CallersTransaction {

  private static final Logger LOGGER = System.getLogger(CallersTransaction.class.getName());

  private static final boolean SPRING_TX_PRESENT =
      ClassUtils.isPresent(
          "org.springframework.transaction.reactive.TransactionContext",
          CallersTransaction.class.getClassLoader());

  private static final int MAX_REMEMBERED = 10_000;
  private static final Set<String> REPORTED = ConcurrentHashMap.newKeySet();

  private CallersTransaction() {}

  /**
   * Warns if the caller's transaction will commit only after the lock is released. Each annotated
   * method is reported once.
   *
   * @param caller the Reactor context of the call's subscriber
   * @param methodName the annotated method; null for a Kotlin {@code withLock} block, which is
   *     reported once per transaction name
   */
  public static void check(ContextView caller, @Nullable String methodName) {
    TransactionContext transaction =
        SPRING_TX_PRESENT ? caller.getOrDefault(TransactionContext.class, null) : null;
    if (transaction == null
        || !transaction.isActualTransactionActive()
        || transaction.isCurrentTransactionReadOnly()) {
      return;
    }
    String subject =
        methodName != null
            ? methodName
            : "withLock in "
                + Objects.requireNonNullElse(
                    transaction.getCurrentTransactionName(), "a coroutine");
    if (REPORTED.size() < MAX_REMEMBERED && REPORTED.add(subject)) {
      LOGGER.log(
          Level.WARNING,
          "{0} is called within a transaction, and its lock is released before that is committed:"
              + " the next holder may not see what was written. A reactive transaction cannot keep"
              + " a lock, so acquire the lock around the transaction",
          subject);
    }
  }
}
