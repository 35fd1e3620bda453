package dev.holdfast.spring.support;

import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The calling thread's Spring transaction. This class loads without spring-tx. */
public final class ThreadTransaction {

  /** Whether the application has spring-tx, which is optional. */
  public static final boolean SPRING_TX_PRESENT =
      Libraries.hasClass(
          "org.springframework.transaction.support.TransactionSynchronizationManager");

  /** Stands for a missing name in messages. */
  public static final String UNNAMED = "A transaction";

  private ThreadTransaction() {}

  /** Whether the thread is in a transaction, which may be running its completion callbacks. */
  public static boolean isActive() {
    return SPRING_TX_PRESENT && TransactionSynchronizationManager.isActualTransactionActive();
  }

  /**
   * The active transaction's name, which is usually its method. For one without a name, this
   * searches the stack.
   *
   * @return empty if the method is unknown
   */
  public static String name() {
    String name = TransactionSynchronizationManager.getCurrentTransactionName();
    return name != null ? name : Caller.ofTransactionTemplate().map(Caller::place).orElse("");
  }

  public static boolean isReadOnly() {
    return SPRING_TX_PRESENT && TransactionSynchronizationManager.isCurrentTransactionReadOnly();
  }

  /** Whether the thread is in a transaction that still accepts synchronizations. */
  public static boolean isOpen() {
    return isActive() && TransactionSynchronizationManager.isSynchronizationActive();
  }
}
