package dev.holdfast.spring.fence;

import java.sql.SQLException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import javax.sql.DataSource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.support.DefaultTransactionDefinition;

/**
 * Sets up and cleans up one call of a {@code @Locked(fenced = true)} method. It makes the call's
 * state, its {@link Fence}, current on the thread, and ensures that no transaction of the call
 * stays open after the call ends. Confined to the calling thread.
 */
final class CallScope implements AutoCloseable {

  private static final TransactionDefinition NO_TRANSACTION =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

  private final Fence fence;
  private final Deque<Runnable> cleanupSteps = new ArrayDeque<>();

  /**
   * If this call comes from a transaction's completion callback, the connections of the completed
   * transactions.
   */
  private final List<FencedConnection> completedConnections = new ArrayList<>();

  private boolean returnedNormally;

  CallScope(Fence fence) {
    this.fence = fence;
    Fence outer = Fence.current();
    cleanupSteps.push(() -> Fence.setCurrent(outer));
    Fence.setCurrent(fence);
  }

  void open(int propagation) {
    try {
      for (FencedManager manager : fence.setup.managers()) {
        FencedConnection connection = manager.completedConnection();
        if (connection != null) {
          connection.fence().commitPending();
          completedConnections.add(connection);
        }
      }
      fenceUnproxiedSources(propagation);
    } catch (SQLException error) {
      throw Fencing.translate("Prepare the fenced call", error);
    }
  }

  private void fenceUnproxiedSources(int propagation) throws SQLException {
    for (FencedManager manager : fence.setup.managers()) {
      if (manager.proxyBypassable
          && propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED) {
        // Suspend the caller's transaction now, so that a fenced connection can be bound to the
        // thread below. If Spring's transaction advice suspended it later, there would be no hook
        // for that.
        TransactionStatus nonTransactionalScope = manager.manager.getTransaction(NO_TRANSACTION);
        cleanupSteps.push(() -> manager.manager.commit(nonTransactionalScope));
      }
    }
    for (DataSource source : fence.setup.bypassableSources()) {
      BoundConnection bound = BoundConnection.bind(source);
      if (bound != null) {
        cleanupSteps.push(bound::close);
      }
    }
    boolean transactional =
        propagation == TransactionDefinition.PROPAGATION_REQUIRED
            || propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
            || propagation == TransactionDefinition.PROPAGATION_NESTED;
    for (FencedManager manager : fence.setup.managers()) {
      manager.beforeCall(!transactional && manager == fence.setup.primary());
    }
  }

  void onNormalReturn() {
    if (fence.openTransactions.stream().anyMatch(open -> open.fence == fence)) {
      throw fence.rejectAsUnfenceable(FencedMethod.OPEN_TRANSACTION_MESSAGE, null);
    }
    fence.checkNormalReturn();
    returnedNormally = true;
  }

  @Override
  public void close() {
    for (ConnectionFence connection : List.copyOf(fence.connections)) {
      boolean calledFromCompletionCallback =
          completedConnections.stream().anyMatch(it -> it.fence() == connection);
      cleanupSteps.push(
          () -> connection.callEnded(fence, calledFromCompletionCallback, returnedNormally));
    }
    fence
        .openTransactions
        .descendingIterator()
        .forEachRemaining(
            open -> {
              if (open.fence == fence) {
                cleanupSteps.push(open::rollback);
              }
            });
    runCleanupSteps();
  }

  /** Runs every step even if one fails, because the thread returns to a pool. */
  private void runCleanupSteps() {
    if (!cleanupSteps.isEmpty()) {
      try {
        cleanupSteps.pop().run();
      } finally {
        runCleanupSteps();
      }
    }
  }
}
