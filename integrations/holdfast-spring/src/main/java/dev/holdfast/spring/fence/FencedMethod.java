package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a {@code @Locked(fenced = true)} method so that every commit on its thread is fenced: it
 * succeeds only if the lock is still held and the database has accepted no higher fencing token.
 * Thread-safe.
 */
public final class FencedMethod {

  /** The method, including its transaction advice. */
  @FunctionalInterface
  public interface Body {
    /** Invokes the method. */
    @Nullable Object run() throws Throwable;
  }

  static final String AFTER_COMMIT_MESSAGE =
      "it is called after its caller's transaction has completed, and would join it. A method that"
          + " is called from a commit callback needs @Transactional(propagation = REQUIRES_NEW),"
          + " which takes a second connection from the pool. A template call declares that through"
          + " inTransaction. Also remove any release = AFTER_TRANSACTION";

  private static final Duration MIN_WAIT = Duration.ofSeconds(1);

  private final Fencing fencing;
  final String methodName;
  private final Class<?> declaringClass;
  private final int propagation;

  /** Whether any call has fenced a statement. Set by the calls' threads. */
  private volatile boolean hasFencedStatement;

  /** Reads the method's transaction attribute. {@code methodName} is used in messages. */
  public FencedMethod(Fencing fencing, Method method, Class<?> type, String methodName) {
    this(
        fencing,
        AopUtils.getMostSpecificMethod(method, type).getDeclaringClass(),
        propagation(method, type),
        methodName);
  }

  /** For work in {@code declaringClass} that has this transaction propagation. */
  public FencedMethod(
      Fencing fencing, Class<?> declaringClass, int propagation, String methodName) {
    this.fencing = fencing;
    this.methodName = methodName;
    this.declaringClass = declaringClass;
    this.propagation = propagation;
  }

  private static int propagation(Method method, Class<?> type) {
    TransactionDefinition declared =
        new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
    return declared == null
        ? TransactionDefinition.PROPAGATION_SUPPORTS
        : declared.getPropagationBehavior();
  }

  /** Creates the exception for a method or configuration that cannot be fenced. */
  public static LockedDeclarationException unfenceableError(String methodName, String reason) {
    return new LockedDeclarationException(methodName + " cannot be fenced: " + reason);
  }

  /** Performs at startup the initialization that the first call would otherwise do. */
  public void prepare() {
    fencing.prepare(methodName);
  }

  /**
   * Throws if the method would join an outer transaction that cannot be fenced. Test-managed
   * transactions are exempt.
   *
   * @param keepsLock whether the lock is held until that transaction ends
   */
  public void checkCallersTransaction(boolean keepsLock) {
    if (joinsNonTestTransaction()) {
      if (JoinedTransaction.isCommitting()) {
        throw unfenceableError(methodName, AFTER_COMMIT_MESSAGE);
      }
      if (!keepsLock) {
        throw unfenceableError(
            methodName,
            "its caller's transaction is already open, and would commit after the lock's release."
                + " Declare release = AFTER_TRANSACTION and run the caller at READ_COMMITTED, or"
                + " acquire the lock around that transaction. REQUIRES_NEW also works, on a @Locked"
                + " method or through the template's inTransaction. In a @Transactional test, add"
                + " holdfast-spring-boot-starter-test");
      }
      JoinedTransaction.requireJoinable(setup(), methodName);
    }
    // Refuse a call from an afterCompletion callback of a JPA transaction. The method would join
    // the finished transaction, and its changes would never be written.
    if (!TransactionSynchronizationManager.isSynchronizationActive()
        && (propagation == TransactionDefinition.PROPAGATION_REQUIRED
            || propagation == TransactionDefinition.PROPAGATION_MANDATORY)
        && setup().managers().stream()
            .anyMatch(it -> it.jpa && Jpa.isInTransaction(it.transactionManager))) {
      throw unfenceableError(methodName, AFTER_COMMIT_MESSAGE);
    }
  }

  Fencing.Setup setup() {
    return fencing.setup(methodName);
  }

  private boolean joinsNonTestTransaction() {
    return joinsCallersTransaction() && !setup().testTransactions().isActive();
  }

  private boolean joinsCallersTransaction() {
    return ThreadTransaction.isOpen()
        && propagation != TransactionDefinition.PROPAGATION_REQUIRES_NEW
        && propagation != TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
  }

  /** Whether an enclosing fenced call on this thread already checks this lease's token. */
  public static boolean isFenced(Lease lease, boolean exclusive) {
    MethodCall outer = MethodCall.current();
    return outer != null && outer.covers(lease, exclusive);
  }

  /** Whether the thread's fenced work has failed because a lock is lost. */
  public static boolean hasReportedLoss() {
    MethodCall call = MethodCall.current();
    return call != null && call.hasReportedLoss();
  }

  /**
   * Runs the body under leases that the calling thread holds, in one nested call for each.
   *
   * @param keepsLock whether the leases are held until the caller's transaction ends
   */
  public @Nullable Object run(
      List<Lease> leases,
      String store,
      boolean exclusive,
      Duration waitFor,
      boolean keepsLock,
      Body body)
      throws Throwable {
    ExitSteps exits = new ExitSteps();
    HoldFence.Dependency dependency = new HoldFence.Dependency();
    exits.always(dependency::end);
    return exits.runAfter(() -> {
      CallScope innermost = null;
      for (Lease lease : leases) {
        if (isFenced(lease, exclusive)) {
          continue;
        }
        if (keepsLock && joinsNonTestTransaction() && !JoinedTransaction.isCommitting()) {
          join(lease, store, exclusive, waitFor, exits);
          continue;
        }
        checkCallersTransaction(false);
        // Only a test-managed transaction can be joined here. The test commits or rolls it
        // back, so there is no commit to check.
        if (!joinsCallersTransaction()) {
          innermost = begin(newCall(lease, store, exclusive, waitFor, MethodCall.current()), exits);
        }
      }
      if (innermost != null) {
        // It covers the calls around it, so that each token is recorded once.
        innermost.prepareProviders(propagation);
      }
      dependency.begin();
      return body.run();
    });
  }

  private CallScope begin(MethodCall call, ExitSteps exits) {
    exits.onReturn(() -> {
      if (!hasFencedStatement) {
        Reporter.LOG_ONLY.report(Warning.NOTHING_FENCED, methodName);
      }
    });
    exits.always(() -> {
      if (call.outcome.hasFencedStatement()) {
        hasFencedStatement = true;
      }
    });
    CallScope scope = enter(call, exits);
    exits.onReturn(call::requireFreshReads);
    return scope;
  }

  private void join(
      Lease lease, String store, boolean exclusive, Duration waitFor, ExitSteps exits) {
    JoinedTransaction joined = JoinedTransaction.current();
    MethodCall outer = joined == null ? MethodCall.current() : joined.lastJoinedCall();
    FencedCall earlier = outer == null ? null : outer.callChain.find(lease, exclusive);
    if (outer != null && earlier != null) {
      enter(outer, exits).prepareProviders(propagation);
      requireHeldThroughout(outer, earlier, exits);
      return;
    }
    JoinedTransaction transaction = JoinedTransaction.requireJoinable(setup(), methodName);
    MethodCall call = newCall(lease, store, exclusive, waitFor, outer);
    exits.always(call::markReturned);
    enter(call, exits).prepareProviders(propagation);
    transaction.join(call);
    requireHeldThroughout(call, call, exits);
  }

  /**
   * Checks the leases before and after the body. The commit of the caller's transaction would
   * detect a lost lock anyway; these checks only report it earlier.
   *
   * @param leaseOwner the call that first fenced this method's lease: {@code call} itself, or an
   *     earlier call in its chain
   */
  private static void requireHeldThroughout(
      MethodCall call, FencedCall leaseOwner, ExitSteps exits) {
    Runnable check =
        () -> {
          call.requireActiveLeases();
          leaseOwner.requireOwnLease();
        };
    check.run();
    exits.onReturn(check);
  }

  MethodCall newCall(
      Lease lease, String store, boolean exclusive, Duration waitFor, @Nullable MethodCall outer) {
    if (ThreadCalls.plain() != null) {
      throw unfenceableError(
          methodName,
          "it is called inside a FencedDatabase call, which could not report its commits. Call it before or after that");
    }
    Fencing.Setup setup = setup();
    // Limit the wait for database row locks to the method's waitFor, but allow at least MIN_WAIT:
    // even a method that does not wait for its lock may have to wait for another transaction's
    // commit. The configured maximum caps both.
    Duration wait =
        Collections.min(
            List.of(setup.timeouts().maxWait(), Collections.max(List.of(waitFor, MIN_WAIT))));
    return new MethodCall(methodName, lease, store, exclusive, wait, setup, outer);
  }

  private CallScope enter(MethodCall call, ExitSteps exits) {
    exits.onFailure(failure -> call.translateFailure(failure, declaringClass));
    CallScope scope = new CallScope(call);
    exits.always(scope::close);
    scope.open(propagation);
    exits.onReturn(scope::onNormalReturn);
    return scope;
  }
}
