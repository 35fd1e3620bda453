package dev.holdfast.spring.intercept;

import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.fence.Snapshots;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.util.ClassUtils;

/**
 * Handles locks acquired inside the caller's transaction. Decides whether they are held until the
 * transaction ends, and warns once per method if they do not protect it. Thread-safe. This class
 * loads without spring-tx.
 */
final class OpenTransactions {

  private static final Logger LOGGER = System.getLogger(OpenTransactions.class.getName());
  private static final boolean SPRING_TX_PRESENT =
      isPresent("org.springframework.transaction.support.TransactionSynchronizationManager");
  static final boolean SPRING_JDBC_PRESENT =
      isPresent("org.springframework.jdbc.datasource.ConnectionHolder");

  /** Limits {@link #seen}, because an application can use any number of transaction names. */
  private static final int MAX_REMEMBERED = 10_000;

  /** For warnings that are not tied to a {@code @Locked} method. */
  static final OpenTransactions SHARED = new OpenTransactions();

  private static final String CALLBACK_ADVICE =
      "This transaction manager cannot keep a lock that a completion callback acquires. If the"
          + " locked method writes, give it @Transactional(propagation = REQUIRES_NEW)";

  private enum Topic {
    RELEASE_IN_CALLBACK,
    EARLY_RELEASE,
    DEFAULT_RELEASE_IGNORED,
    ISOLATION_QUERIED,
    STALE_SNAPSHOT
  }

  private final Set<Map.Entry<Topic, String>> seen = ConcurrentHashMap.newKeySet();

  private static boolean isPresent(String className) {
    return ClassUtils.isPresent(className, OpenTransactions.class.getClassLoader());
  }

  /** Whether the thread is in a transaction that still accepts synchronizations. */
  static boolean isOpen() {
    return SPRING_TX_PRESENT
        && TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive();
  }

  /** The JDBC transaction whose completion callback is running on this thread, if any. */
  static @Nullable CompletingTransaction completing() {
    return SPRING_JDBC_PRESENT ? CompletingTransaction.current() : null;
  }

  /** The open transaction's name, for messages; usually the method that began it. */
  static String currentName() {
    return Objects.requireNonNullElse(
        TransactionSynchronizationManager.getCurrentTransactionName(), "A transaction");
  }

  /** Whether the application has transaction managers, but none that binds to a thread. */
  static boolean areAllReactive(ListableBeanFactory beans) {
    return SPRING_TX_PRESENT
        && hasBean(beans, ReactiveTransactionManager.class)
        && !hasBean(beans, PlatformTransactionManager.class);
  }

  private static boolean hasBean(ListableBeanFactory beans, Class<?> type) {
    return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false).length > 0;
  }

  /** Whether a synchronous call's locks are to be held until the thread's transaction ends. */
  static boolean keepsLocks(LockedCall call, Release defaultRelease) {
    LockedMethod method = call.method();
    // Without an open transaction, locks are kept only in a completion callback, whose writes
    // Spring commits later. A fenced method is exempt even there, because it commits its own writes
    // before it returns.
    if (!isOpen() && (method.fenced() != null || completing() == null)) {
      return false;
    }
    return method.release() == Release.AFTER_TRANSACTION
        || (!method.suspendsTransaction()
            && ((method.release() == Release.DEFAULT && defaultRelease == Release.AFTER_TRANSACTION)
                || call.names().stream()
                    .allMatch(name -> KeptLocks.find(call.lockId(name)) != null)));
  }

  /** Checks the thread's transaction before an unfenced call acquires its lock. */
  void check(LockedCall call) {
    LockedMethod method = call.method();
    if (!SPRING_TX_PRESENT || method.suspendsTransaction()) {
      return;
    }
    if (call.keepsLocks()) {
      // Skip the snapshot warning for permits: their holders run concurrently anyway, so even a
      // fresh snapshot could miss another holder's writes.
      if (!method.usesPermits()) {
        checkSnapshot(method.methodName());
      }
    } else if (method.release() != Release.AFTER_METHOD
        && (TransactionSynchronizationManager.isActualTransactionActive() || completing() != null)
        && !TransactionSynchronizationManager.isCurrentTransactionReadOnly()
        && isFirstOccurrence(Topic.EARLY_RELEASE, method.methodName())) {
      LOGGER.log(
          Level.WARNING,
          "{0} is called within a transaction, and its lock is released before that is committed:"
              + " the next holder may not see what was written. {1}",
          method.methodName(),
          adviceOnEarlyRelease(method));
    }
  }

  private static String adviceOnEarlyRelease(LockedMethod method) {
    if (!isOpen() && completing() == null) {
      return CALLBACK_ADVICE;
    }
    return method.result() == ResultKind.VALUE
        ? "Declare release = AFTER_TRANSACTION, or acquire the lock outside the transaction."
            + " Avoid REQUIRES_NEW: waiters can leave the holder no second connection"
        : "Acquire the lock outside the transaction";
  }

  /** Warns if a commit callback's lock has been released while its writes may be uncommitted. */
  void checkReleaseInCallback() {
    if (SPRING_JDBC_PRESENT
        && Snapshots.isAutoCommitOff()
        && isFirstOccurrence(Topic.RELEASE_IN_CALLBACK, currentName())) {
      LOGGER.log(
          Level.WARNING,
          "{0} has a commit callback whose lock is released before its writes are committed. {1}",
          currentName(),
          CALLBACK_ADVICE);
    }
  }

  /** Checks a method whose work continues after it has returned. */
  void checkAsynchronous(LockedMethod method, Release defaultRelease) {
    if (defaultRelease == Release.AFTER_TRANSACTION
        && method.release() == Release.DEFAULT
        && isFirstOccurrence(Topic.DEFAULT_RELEASE_IGNORED, method.methodName())) {
      LOGGER.log(
          Level.WARNING,
          "{0} is asynchronous, so its lock is released when its work ends, and not after its"
              + " caller''s transaction as holdfast.default-release says. Acquire the lock outside"
              + " any such transaction, and declare release = AFTER_METHOD to confirm",
          method.methodName());
    }
  }

  /** Warns if the open transaction may not see what the lock's previous holder has written. */
  void checkSnapshot(String caller) {
    Integer declared = TransactionSynchronizationManager.getCurrentTransactionIsolationLevel();
    // If the transaction declares no isolation level, the connection must be asked for it. That can
    // take a round trip, so it is done only once per caller.
    boolean mayKeepSnapshot =
        declared == null
            ? SPRING_JDBC_PRESENT && !seen.contains(Map.entry(Topic.ISOLATION_QUERIED, caller))
            : declared > TransactionDefinition.ISOLATION_READ_COMMITTED;
    if (!mayKeepSnapshot || (SPRING_JDBC_PRESENT && Snapshots.isTransactionUnused())) {
      return;
    }
    boolean keepsSnapshot =
        declared != null
            || (isFirstOccurrence(Topic.ISOLATION_QUERIED, caller)
                && Snapshots.isolationKeepsSnapshot());
    if (keepsSnapshot && isFirstOccurrence(Topic.STALE_SNAPSHOT, caller)) {
      LOGGER.log(
          Level.WARNING,
          "{0} acquires a lock inside a transaction at REPEATABLE READ or SERIALIZABLE. If that"
              + " has read before, it keeps its older snapshot, and can overwrite what the previous"
              + " holder wrote. {1}",
          caller,
          Snapshots.ADVICE);
    }
  }

  private boolean isFirstOccurrence(Topic topic, String caller) {
    return seen.size() < MAX_REMEMBERED && seen.add(Map.entry(topic, caller));
  }

  /** Whether the method suspends its caller's transaction. */
  static boolean suspendsCallersTransaction(Method method, Class<?> type) {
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
