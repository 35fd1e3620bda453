package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.ThreadCalls;
import dev.holdfast.guard.fence.call.TrackedConnection;
import dev.holdfast.guard.fence.proxy.FencedConnection;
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
 * Sets up and cleans up one call of a {@code @Locked(fenced = true)} method. It makes the {@link
 * MethodCall} current on the thread, and ensures that no transaction of the call stays open after
 * the call ends. Confined to the calling thread.
 */
final class CallScope implements AutoCloseable {

  private static final TransactionDefinition NO_TRANSACTION =
      new DefaultTransactionDefinition(TransactionDefinition.PROPAGATION_NOT_SUPPORTED);

  private final MethodCall call;
  private final Deque<Runnable> cleanupSteps = new ArrayDeque<>();

  /**
   * The connections of transactions that have just completed. Empty unless this call comes from a
   * completion callback.
   */
  private final List<FencedConnection> completedConnections = new ArrayList<>();

  private boolean returnedNormally;

  CallScope(MethodCall call) {
    this.call = call;
    MethodCall outer = MethodCall.current();
    cleanupSteps.push(() -> ThreadCalls.setMethod(outer));
    ThreadCalls.setMethod(call);
  }

  void open(int propagation) {
    completedConnections.addAll(prepareManagers(call));
    fenceUnproxiedSources(propagation);
  }

  /** Checks their proxies, and commits the writes of earlier completion callbacks. */
  static List<FencedConnection> prepareManagers(MethodCall call) {
    List<FencedConnection> completed = new ArrayList<>();
    try {
      for (FencedManager manager : call.setup.managers()) {
        manager.requireProxy(call);
        FencedConnection connection = manager.completedConnection();
        if (connection != null) {
          connection.tracked().transaction().end.commitPending();
          completed.add(connection);
        }
      }
      return completed;
    } catch (SQLException error) {
      throw Fencing.translate("Prepare the fenced call", error);
    }
  }

  private void fenceUnproxiedSources(int propagation) {
    for (FencedManager manager : call.setup.managers()) {
      if (manager.proxyBypassable
          && propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED) {
        // Suspend the caller's transaction now, so that the loop below can bind a fenced connection
        // to the thread in its place. Spring's transaction advice would suspend it later, and
        // offers no hook for binding a connection at that point.
        TransactionStatus nonTransactionalScope =
            manager.transactionManager.getTransaction(NO_TRANSACTION);
        cleanupSteps.push(() -> manager.transactionManager.commit(nonTransactionalScope));
      }
    }
    for (DataSource source : call.setup.bypassableSources()) {
      BoundConnection bound = BoundConnection.bind(source);
      if (bound != null) {
        cleanupSteps.push(bound::close);
      }
    }
  }

  /** Follows {@link #open}. See {@link FencedManager#beforeCall}. */
  void prepareProviders(int propagation) {
    boolean transactional =
        propagation == TransactionDefinition.PROPAGATION_REQUIRED
            || propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
            || propagation == TransactionDefinition.PROPAGATION_NESTED;
    try {
      for (FencedManager manager : call.setup.managers()) {
        manager.beforeCall(call, !transactional && manager == call.setup.primary());
      }
    } catch (SQLException error) {
      throw Fencing.translate("Prepare the fenced call", error);
    }
  }

  void onNormalReturn() {
    if (call.openTransactions.stream().anyMatch(open -> open.call == call)) {
      throw call.rejectAsUnfenceable(FencedCall.OPEN_TRANSACTION_MESSAGE, null);
    }
    call.checkNormalReturn();
    returnedNormally = true;
  }

  @Override
  public void close() {
    for (TrackedConnection connection : call.connections.stream().toList()) {
      boolean calledFromCompletionCallback =
          completedConnections.stream().anyMatch(it -> it.tracked() == connection);
      cleanupSteps.push(
          () -> connection.callEnded(call, calledFromCompletionCallback, returnedNormally));
    }
    call.openTransactions
        .descendingIterator()
        .forEachRemaining(open -> {
          if (open.call == call) {
            cleanupSteps.push(open::rollback);
          }
        });
    runCleanupSteps();
  }

  /**
   * Runs every step even if one fails, so that no state of this call remains on a pooled thread.
   */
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
