package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.spring.LockedDeclarationException;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a {@code @Locked(fenced = true)} method so that every commit on its thread is fenced: it
 * succeeds only if the lock is still held and the database has accepted no higher fencing token.
 * Immutable.
 */
public final class FencedMethod {

  /** The method, including its transaction advice. */
  @FunctionalInterface
  public interface Body {
    /** Invokes the method. */
    @Nullable Object run() throws Throwable;
  }

  static final String OPEN_TRANSACTION_MESSAGE =
      "it returned with a transaction still open, which was rolled back";

  private static final Duration MIN_WAIT = Duration.ofSeconds(1);

  private final Fencing fencing;
  private final String methodName;
  private final int propagation;

  /** Reads the method's transaction attribute. {@code methodName} is used in messages. */
  public FencedMethod(Fencing fencing, Method method, Class<?> type, String methodName) {
    this.fencing = fencing;
    this.methodName = methodName;
    TransactionDefinition declared =
        new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
    this.propagation =
        declared == null
            ? TransactionDefinition.PROPAGATION_SUPPORTS
            : declared.getPropagationBehavior();
  }

  /** The exception for a combination that cannot be fenced. */
  public static LockedDeclarationException unfenceableError(String methodName, String reason) {
    return new LockedDeclarationException(methodName + " cannot be fenced: " + reason);
  }

  /**
   * Whether a Spring transaction is open. Returns false in afterCompletion callbacks, although
   * Spring still reports the transaction as active there.
   */
  static boolean isTransactionOpen() {
    return TransactionSynchronizationManager.isActualTransactionActive()
        && TransactionSynchronizationManager.isSynchronizationActive();
  }

  /** Performs at startup the initialization that the first call would otherwise do. */
  public void prepare() {
    fencing.prepare(methodName);
  }

  /**
   * Throws if the method would join its caller's transaction, unless a test framework manages that
   * transaction.
   */
  public void checkCallersTransaction() {
    if (joinsCallersTransaction() && !fencing.setup(methodName).testTransactions().isActive()) {
      throw unfenceableError(
          methodName,
          "its caller's transaction is already open, so it may have read stale data and would"
              + " commit after the lock's release. Acquire the lock around that transaction. In a"
              + " commit callback, declare the method @Transactional(propagation = REQUIRES_NEW); in a"
              + " @Transactional test, add holdfast-spring-boot-starter-test");
    }
    // JPA would join the finished transaction, and never write the method's changes.
    if (!TransactionSynchronizationManager.isSynchronizationActive()
        && (propagation == TransactionDefinition.PROPAGATION_REQUIRED
            || propagation == TransactionDefinition.PROPAGATION_MANDATORY)
        && fencing.setup(methodName).managers().stream()
            .anyMatch(it -> it.jpa && Jpa.isInTransaction(it.manager))) {
      throw unfenceableError(
          methodName,
          "it is called after its caller's JPA transaction has completed, and would join it."
              + " Declare it @Transactional(propagation = REQUIRES_NEW)");
    }
  }

  private boolean joinsCallersTransaction() {
    return isTransactionOpen()
        && propagation != TransactionDefinition.PROPAGATION_REQUIRES_NEW
        && propagation != TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
  }

  /** Whether an enclosing call on this thread already fences that lease. */
  public static boolean isFenced(Lease lease, boolean exclusive) {
    Fence outer = Fence.current();
    return outer != null
        && outer.callChain.stream()
            .anyMatch(it -> it.lease == lease && (it.exclusive || !exclusive));
  }

  /** Runs the body under a lease that the calling thread holds. */
  public @Nullable Object run(
      Lease lease, String store, boolean exclusive, Duration waitFor, Body body) throws Throwable {
    if (isFenced(lease, exclusive)) {
      return body.run();
    }
    checkCallersTransaction();
    if (joinsCallersTransaction()) {
      // Only a test-managed transaction can be joined here. The test commits or rolls it back after
      // the lock's release, so there is no commit to check.
      return body.run();
    }
    Fencing.Setup setup = fencing.setup(methodName);
    // Wait at least briefly for a commit in progress, even if the method does not wait for the
    // lock.
    Duration wait =
        Collections.min(
            List.of(setup.timeouts().maxWait(), Collections.max(List.of(waitFor, MIN_WAIT))));
    Fence fence = new Fence(methodName, lease, store, exclusive, wait, setup);
    try (CallScope scope = new CallScope(fence)) {
      scope.open(propagation);
      Object result = body.run();
      scope.onNormalReturn();
      return result;
    } catch (Throwable failure) {
      throw fence.translateFailure(failure);
    }
  }
}
