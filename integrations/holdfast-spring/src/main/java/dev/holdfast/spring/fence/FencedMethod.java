package dev.holdfast.spring.fence;

import static org.springframework.transaction.TransactionDefinition.PROPAGATION_MANDATORY;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRED;
import static org.springframework.transaction.TransactionDefinition.PROPAGATION_REQUIRES_NEW;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One request for fenced locks: a method's, the template's or a worker's. Immutable. */
public record FencedMethod(LockedMethod method, Fencing fencing, String store, Duration waitFor) {

  private static final String AFTER_COMMIT_MESSAGE =
      "it is called after its caller's transaction has completed, and would join it. A method that"
          + " is called from a commit callback needs @Transactional(propagation = REQUIRES_NEW),"
          + " which takes a second connection from the pool. A template call declares that through"
          + " inTransaction. Also remove any release = AFTER_TRANSACTION";

  private static final Duration MIN_WAIT = Duration.ofSeconds(1);

  Fencing.Setup setup() {
    return fencing.setup(method::methodName);
  }

  LockedDeclarationException unfenceable(String reason) {
    return LockedMethod.unfenceable(method.methodName(), reason);
  }

  /**
   * Throws if the method would join an outer transaction that cannot be fenced.
   *
   * @param open that transaction, unless it is too late to join it
   * @param keepsLock whether the lock is held until that transaction ends
   */
  public void checkCallersTransaction(@Nullable TransactionProtection open, boolean keepsLock) {
    if (joinsCaller() && !isInTestTransaction()) {
      if (open == null) {
        throw unfenceable(AFTER_COMMIT_MESSAGE);
      }
      if (!keepsLock) {
        throw unfenceable(
            "its caller's transaction is already open, and would commit after the lock's release."
                + " Declare release = AFTER_TRANSACTION and run the caller at READ_COMMITTED, or"
                + " acquire the lock around that transaction. REQUIRES_NEW also works, on a @Locked"
                + " method or through the template's inTransaction. In a @Transactional test, add"
                + " holdfast-spring-boot-starter-test");
      }
      open.requireJoinable(this);
    }
    // In an afterCompletion callback, the method would join JPA's finished transaction, and its
    // changes would never be written.
    int propagation = method.propagation();
    if (!TransactionSynchronizationManager.isSynchronizationActive()
        && (propagation == PROPAGATION_REQUIRED || propagation == PROPAGATION_MANDATORY)
        && setup().managers().stream()
            .anyMatch(it -> it.jpa && Jpa.isInTransaction(it.transactionManager))) {
      throw unfenceable(AFTER_COMMIT_MESSAGE);
    }
  }

  boolean joinsCaller() {
    return ThreadTransaction.isOpen()
        && method.propagation() != PROPAGATION_REQUIRES_NEW
        && method.propagation() != PROPAGATION_NOT_SUPPORTED;
  }

  /** The test commits or rolls back such a transaction, so there is no commit to check. */
  public boolean isInTestTransaction() {
    return ThreadTransaction.isOpen() && setup().testTransactions().isActive();
  }

  /** For a hold or a worker. The substitutes for a proxy need a method around each transaction. */
  public void requireProxies() {
    for (FencedManager manager : setup().managers()) {
      if (manager.proxyBypassable) {
        throw unfenceable(
            "a fenced lock needs a proxy for the data source of each transaction manager. "
                + setup().proxyAdvice().of(manager.source));
      }
    }
  }

  /** Prepares the fences of workers on other threads, or throws if they cannot have any. */
  public void prepareWorkers() {
    requireProxies();
    // The probe could be given the caller's connection. The first call then does its work.
    if (!ThreadTransaction.isActive()) {
      fencing.prepare(method.methodName());
    }
  }

  MethodCall newCall(
      ThreadFence thread, Lease lease, boolean exclusive, @Nullable MethodCall outer) {
    if (ThreadCalls.plain() != null) {
      throw unfenceable(
          "it is called inside a FencedDatabase call, which could not report its commits. Call it before or after that");
    }
    // Even a method that does not wait for its lock may have to wait for another one's commit.
    Duration wanted = waitFor.compareTo(MIN_WAIT) < 0 ? MIN_WAIT : waitFor;
    Duration limit = setup().timeouts().maxWait();
    return new MethodCall(
        thread, this, lease, exclusive, wanted.compareTo(limit) < 0 ? wanted : limit, outer);
  }
}
