package dev.holdfast.spring.fence;

import dev.holdfast.Lease;
import dev.holdfast.spring.LockedDeclarationException;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Runs a method so that every transaction it begins on its thread is fenced. Immutable. */
public final class FencedMethod {

  /** The method, including its transaction advice. */
  @FunctionalInterface
  public interface Body {
    /** Invokes the method. */
    @Nullable Object run() throws Throwable;
  }

  private final Fencing fencing;
  private final String where;
  private final int propagation;

  /** Reads the method's transaction attribute; {@code where} names it in messages. */
  public FencedMethod(Fencing fencing, Method method, Class<?> type, String where) {
    this.fencing = fencing;
    this.where = where;
    TransactionDefinition declared =
        new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
    this.propagation =
        declared == null
            ? TransactionDefinition.PROPAGATION_SUPPORTS
            : declared.getPropagationBehavior();
  }

  /** The exception for a combination that cannot be fenced. */
  public static LockedDeclarationException refusal(String where, String reason) {
    return new LockedDeclarationException(where + " cannot be fenced: " + reason);
  }

  /** Does at startup what the first call would otherwise do. */
  public void prepare() {
    fencing
        .databases(where)
        .primary()
        .ifPresent(database -> database.table().initializeAtStartup());
  }

  /** Refuses to join the caller's transaction. */
  public void checkCaller() {
    if (TransactionSynchronizationManager.isActualTransactionActive()
        && propagation != TransactionDefinition.PROPAGATION_REQUIRES_NEW
        && propagation != TransactionDefinition.PROPAGATION_NOT_SUPPORTED) {
      throw refusal(
          where,
          "its caller's transaction is already open, so it may have read stale data and would"
              + " commit after the call. Call the method outside the transaction, or declare it"
              + " @Transactional(propagation = REQUIRES_NEW)");
    }
  }

  /** Runs the body under a lease that the calling thread holds. */
  public @Nullable Object run(Lease lease, String store, boolean exclusive, Body body)
      throws Throwable {
    Fence outer = fencing.current();
    if (outer != null
        && outer.chain.stream().anyMatch(it -> it.lease == lease && (it.exclusive || !exclusive))) {
      return body.run();
    }
    checkCaller();
    Fencing.Databases databases = fencing.databases(where);
    Fence fence = new Fence(where, lease, store, exclusive, outer);
    fencing.setCurrent(fence);
    try (CallScope scope = new CallScope(fence, databases)) {
      scope.open();
      if (propagation != TransactionDefinition.PROPAGATION_REQUIRED
          && propagation != TransactionDefinition.PROPAGATION_REQUIRES_NEW) {
        // JPA queries outside a transaction bypass the barrier, so shut out earlier holders now.
        databases.primary().filter(FencedDatabase::usesJpa).ifPresent(it -> it.claim(fence));
      }
      Object result = body.run();
      fence.returned();
      scope.succeeded();
      return result;
    } catch (Throwable failure) {
      throw fence.failed(failure);
    } finally {
      fencing.setCurrent(outer);
    }
  }
}
