package dev.holdfast.spring.fence;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * The transaction state around a fenced call: the caller's transactions are suspended, and every
 * data source is behind an {@link AutoCommitBarrier}. Confined to the calling thread.
 */
final class CallScope implements AutoCloseable {

  private static final TransactionDefinition NO_TRANSACTION =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

  private final Fence fence;
  private final Fencing.Databases databases;
  private final int openBefore;
  private final Deque<Runnable> undo = new ArrayDeque<>();
  private boolean succeeded;

  CallScope(Fence fence, Fencing.Databases databases) {
    this.fence = fence;
    this.databases = databases;
    this.openBefore = fence.open.size();
  }

  void open() {
    boolean suspends = TransactionSynchronizationManager.isActualTransactionActive();
    for (FencedDatabase database : databases.all()) {
      PlatformTransactionManager manager = database.manager();
      TransactionStatus empty = manager.getTransaction(NO_TRANSACTION);
      undo.push(
          () -> {
            if (succeeded) {
              manager.commit(empty);
            } else {
              manager.rollback(empty);
            }
          });
    }
    fence.covered(() -> suspends);
    AutoCommitBarrier.restoreAfterTransactions(fence);
    for (DataSource source : databases.sources()) {
      if (AutoCommitBarrier.install(source, fence)) {
        undo.push(() -> AutoCommitBarrier.remove(source));
      }
    }
  }

  void succeeded() {
    if (fence.open.size() > openBefore) {
      throw fence.refusal("it returned with a transaction still open, which was rolled back");
    }
    succeeded = true;
  }

  @Override
  public void close() {
    List<FencedTransaction> open = List.copyOf(fence.open);
    for (int i = open.size() - openBefore - 1; i >= 0; i--) {
      undo.push(open.get(i)::rollback);
    }
    unwind();
  }

  /** Runs every step even if one fails: the thread goes back to a pool. */
  private void unwind() {
    if (!undo.isEmpty()) {
      try {
        undo.pop().run();
      } finally {
        unwind();
      }
    }
  }
}
