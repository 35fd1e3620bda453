package dev.holdfast.spring.intercept;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Warns, once per method, about a lock that is acquired inside the caller's transaction. Such a
 * lock is released before the commit, so the next holder may not see the writes.
 */
final class OpenTransactions {

  private static final Logger LOGGER = System.getLogger(OpenTransactions.class.getName());
  private static final boolean SPRING_TX_PRESENT =
      ClassUtils.isPresent(
          "org.springframework.transaction.support.TransactionSynchronizationManager",
          OpenTransactions.class.getClassLoader());

  private final Set<String> warned = ConcurrentHashMap.newKeySet();

  /** Checks the calling thread's transaction, if spring-tx is present. */
  void check(LockedCall call) {
    if (SPRING_TX_PRESENT
        && TransactionSynchronizationManager.isActualTransactionActive()
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && !call.method().suspendsTransaction()
        && warned.add(call.method().methodName())) {
      LOGGER.log(
          Level.WARNING,
          "{0} is called within a transaction, and its lock is released before that is"
              + " committed: the next holder may not see what was written. Acquire the lock"
              + " outside the transaction. REQUIRES_NEW also works, but needs a second connection",
          call.method().methodName());
    }
  }

  /** Whether the method suspends its caller's transaction. */
  static boolean suspendedBy(Method method, Class<?> type) {
    String propagation = propagation(method);
    if (propagation == null) {
      propagation = propagation(type);
    }
    return "REQUIRES_NEW".equals(propagation) || "NOT_SUPPORTED".equals(propagation);
  }

  /** Finds the annotations by name, because their libraries are optional. */
  private static @Nullable String propagation(AnnotatedElement element) {
    MergedAnnotations annotations = MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
    return annotations
        .get("org.springframework.transaction.annotation.Transactional")
        .getValue("propagation")
        .or(() -> annotations.get("jakarta.transaction.Transactional").getValue("value"))
        .map(Object::toString)
        .orElse(null);
  }
}
