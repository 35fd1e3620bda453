package dev.holdfast.spring.intercept;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Warns, once for each method, of locks that are taken within a transaction of the caller: they are
 * released before its commit, so the next holder may not see what was written.
 */
final class OpenTransactions {

  private static final Logger LOGGER = System.getLogger(OpenTransactions.class.getName());
  private static final boolean THERE =
      ClassUtils.isPresent(
          "org.springframework.transaction.support.TransactionSynchronizationManager",
          OpenTransactions.class.getClassLoader());

  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  /** Looks at the transaction of the calling thread, if the application has any. */
  void check(Call call) {
    if (THERE
        && TransactionSynchronizationManager.isActualTransactionActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && !apart(call.invocation().getMethod(), call.target().getClass())
        && warned.add(call.method().where())) {
      LOGGER.log(
          Level.WARNING,
          "{0} is called within a transaction, and its lock is released before that is"
              + " committed: the next holder may not see what was written. Acquire the lock"
              + " outside the transaction, or give the method its own with REQUIRES_NEW",
          call.method().where());
    }
  }

  /** Whether what the method writes is no part of its caller's transaction. */
  private static boolean apart(Method method, Class<?> type) {
    Method specific = ClassUtils.getMostSpecificMethod(method, type);
    @Nullable Transactional own =
        AnnotatedElementUtils.findMergedAnnotation(specific, Transactional.class);
    if (own == null) {
      own = AnnotatedElementUtils.findMergedAnnotation(type, Transactional.class);
    }
    return own != null
        && (own.propagation() == Propagation.REQUIRES_NEW
            || own.propagation() == Propagation.NOT_SUPPORTED);
  }
}
