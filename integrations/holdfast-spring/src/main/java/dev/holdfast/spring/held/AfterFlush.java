package dev.holdfast.spring.held;

import jakarta.transaction.Synchronization;
import org.hibernate.Transaction;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Runs a check between the flush of Hibernate's commit and the database's commit. Flushing earlier
 * instead would change the exceptions of a failed flush, and check every entity twice. Needs
 * Hibernate and spring-orm.
 */
record AfterFlush(Runnable check) implements Synchronization {

  /** Does nothing unless the factory's transaction is Hibernate's. JPA wraps a failed check. */
  static void register(Object factory, Runnable check) {
    if (TransactionSynchronizationManager.getResource(factory) instanceof EntityManagerHolder holder
        && holder.getEntityManager().getTransaction() instanceof Transaction transaction
        && transaction.isActive()) {
      transaction.registerSynchronization(new AfterFlush(check));
    }
  }

  @Override
  public void beforeCompletion() {
    check.run();
  }

  @Override
  public void afterCompletion(int status) {}

  /** Hibernate logs this if the check fails. */
  @Override
  public String toString() {
    return "Holdfast's check of the transaction's locks";
  }
}
