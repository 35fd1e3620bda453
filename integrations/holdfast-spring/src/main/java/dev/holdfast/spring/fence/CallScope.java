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
 * Makes a call the thread's current one, and ensures that none of its transactions outlives it.
 * Confined to the calling thread.
 */
final class CallScope implements AutoCloseable {

  private static final TransactionDefinition NO_TRANSACTION =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

  private final Fence fence;
  private final Deque<Runnable> undo = new ArrayDeque<>();

  /** The connections of the completed transactions whose callback made this call. */
  private final List<FencedConnection> completed = new ArrayList<>();

  private boolean returned;

  CallScope(Fence fence) {
    this.fence = fence;
    Fence outer = Fence.current();
    undo.push(() -> Fence.setCurrent(outer));
    Fence.setCurrent(fence);
  }

  void open(int propagation) {
    try {
      for (FencedManager manager : fence.setup.managers()) {
        FencedConnection connection = manager.completedConnection();
        if (connection != null) {
          connection.fence().commitPending();
          completed.add(connection);
        }
      }
      coverSourcesWithoutProxy(propagation);
    } catch (SQLException error) {
      throw Fencing.translate("Prepare the fenced call", error);
    }
  }

  private void coverSourcesWithoutProxy(int propagation) throws SQLException {
    for (FencedManager manager : fence.setup.managers()) {
      if (manager.bypassable && propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED) {
        // If the transaction advice suspended the transaction, there would be no chance to bind a
        // connection afterwards.
        TransactionStatus empty = manager.manager.getTransaction(NO_TRANSACTION);
        undo.push(() -> manager.manager.commit(empty));
      }
    }
    for (DataSource source : fence.setup.bypassable()) {
      BoundConnection bound = BoundConnection.bind(source);
      if (bound != null) {
        undo.push(bound::close);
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

  void returned() {
    if (fence.open.stream().anyMatch(open -> open.fence == fence)) {
      throw fence.refuse(FencedMethod.LEFT_OPEN, null);
    }
    fence.checkNormalReturn();
    returned = true;
  }

  @Override
  public void close() {
    for (ConnectionFence connection : List.copyOf(fence.connections)) {
      boolean inCallback = completed.stream().anyMatch(it -> it.fence() == connection);
      undo.push(() -> connection.callEnded(fence, inCallback, returned));
    }
    fence
        .open
        .descendingIterator()
        .forEachRemaining(
            open -> {
              if (open.fence == fence) {
                undo.push(open::rollback);
              }
            });
    unwind();
  }

  /** Runs every step even if one fails, because the thread returns to a pool. */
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
