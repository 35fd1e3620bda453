package dev.holdfast.spring.fence;

import dev.holdfast.spring.LockedDeclarationException;
import java.util.HashMap;
import java.util.Map;
import javax.sql.DataSource;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Takes the place of a data source's thread-bound connection while a fenced method has no
 * transaction on it, so that {@code JdbcTemplate} and other users of {@code DataSourceUtils} fail
 * instead of running unfenced in auto-commit mode. Confined to that thread.
 */
final class AutoCommitBarrier extends ConnectionHolder {

  private final Fence fence;

  private AutoCommitBarrier(Fence fence) {
    super(
        () -> {
          throw refusal(fence);
        });
    this.fence = fence;
  }

  /** Returns false if an enclosing fenced call has already installed one. */
  static boolean install(DataSource source, Fence fence) {
    Object bound = TransactionSynchronizationManager.getResource(source);
    if (bound == null) {
      TransactionSynchronizationManager.bindResource(source, new AutoCommitBarrier(fence));
    } else if (!(bound instanceof AutoCommitBarrier)) {
      throw fence.refusal(
          "its caller has bound a connection to the thread. Call it outside @Transactional methods");
    }
    return bound == null;
  }

  /** Covers the completion callbacks, during which Spring keeps a finished transaction bound. */
  static void replaceFinished(DataSource source, Fence fence) {
    AutoCommitBarrier barrier = new AutoCommitBarrier(fence);
    // The manager then suspends, resumes and unbinds it as it would the connection.
    barrier.setTransactionActive(true);
    TransactionSynchronizationManager.unbindResource(source);
    TransactionSynchronizationManager.bindResource(source, barrier);
  }

  /** Returns false if none was installed. */
  static boolean remove(DataSource source) {
    return TransactionSynchronizationManager.getResource(source) instanceof AutoCommitBarrier
        && TransactionSynchronizationManager.unbindResourceIfPossible(source) != null;
  }

  /** Puts barriers back whenever a transaction begun from the current scope has ended. */
  static void restoreAfterTransactions(Fence fence) {
    if (!TransactionSynchronizationManager.isSynchronizationActive()) {
      throw fence.refusal("its transaction manager needs the default, SYNCHRONIZATION_ALWAYS");
    }
    if (TransactionSynchronizationManager.getSynchronizations().stream()
        .noneMatch(Restorer.class::isInstance)) {
      TransactionSynchronizationManager.registerSynchronization(new Restorer());
    }
  }

  private static LockedDeclarationException refusal(Fence fence) {
    return fence.refusal(
        "it uses a data source outside a transaction on that data source. Use @Transactional or a"
            + " TransactionTemplate, with a transaction manager that is a bean");
  }

  @Override
  protected boolean hasConnection() {
    return false;
  }

  /**
   * Spring asks this before it uses or replaces a bound connection. A manager that we listen to has
   * removed the barrier by then, and true makes it open a connection of its own.
   */
  @Override
  public boolean isSynchronizedWithTransaction() {
    if (TransactionSynchronizationManager.getResourceMap().containsValue(this)) {
      throw refusal(fence);
    }
    return true;
  }

  /** Resuming the enclosing scope is Spring's only callback after it has unbound a connection. */
  private static final class Restorer implements TransactionSynchronization {

    private final Map<Object, Object> barriers = new HashMap<>();

    @Override
    public void suspend() {
      barriers.putAll(TransactionSynchronizationManager.getResourceMap());
      barriers.values().removeIf(resource -> !(resource instanceof AutoCommitBarrier));
    }

    @Override
    public void resume() {
      barriers.forEach(
          (source, barrier) -> {
            if (!TransactionSynchronizationManager.hasResource(source)) {
              TransactionSynchronizationManager.bindResource(source, barrier);
            }
          });
      barriers.clear();
    }
  }
}
