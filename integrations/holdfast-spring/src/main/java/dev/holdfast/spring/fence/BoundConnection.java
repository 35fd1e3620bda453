package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Deque;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.CannotGetJdbcConnectionException;
import org.springframework.jdbc.datasource.ConnectionHandle;
import org.springframework.jdbc.datasource.ConnectionHolder;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * A connection holder that supplies {@linkplain FencedConnection fenced connections}, which check
 * the fencing token before each commit. It is needed when the application uses a data source
 * directly instead of through its {@linkplain DataSourceProxy proxy}.
 *
 * <p>During a {@code @Locked(fenced = true)} call, this holder is bound to the thread whenever no
 * transaction is open, so that {@code JdbcTemplate} and other users of {@link DataSourceUtils}
 * obtain their connection from it. Confined to that thread.
 */
final class BoundConnection extends ConnectionHolder {

  private final DataSource source;
  private final Handle handle;

  private BoundConnection(DataSource source, Handle handle) {
    super(handle);
    this.source = source;
    this.handle = handle;
    // Makes a transaction manager open its own connection instead of reusing this holder's.
    setSynchronizedWithTransaction(true);
  }

  /** Binds one for each data source without a proxy, and adds the steps that unbind them. */
  static void bindAll(Fencing.Setup setup, Deque<Runnable> unbinding) {
    for (DataSource source : setup.bypassableSources()) {
      if (!TransactionSynchronizationManager.hasResource(source)) {
        BoundConnection bound = new BoundConnection(source, new Handle(source));
        bound.resume();
        unbinding.push(bound::close);
      }
    }
  }

  /** Unbinds the holder so that a transaction can begin. Returns null if none was bound. */
  static @Nullable BoundConnection suspend(DataSource source) {
    if (TransactionSynchronizationManager.getResource(source) instanceof BoundConnection bound) {
      TransactionSynchronizationManager.unbindResource(source);
      return bound;
    }
    return null;
  }

  void resume() {
    if (!TransactionSynchronizationManager.hasResource(source)) {
      TransactionSynchronizationManager.bindResource(source, this);
    }
  }

  void close() {
    if (TransactionSynchronizationManager.getResource(source) == this) {
      TransactionSynchronizationManager.unbindResource(source);
    }
    // Close the connection only if it is not in use. Otherwise the handle closes it later, when the
    // application releases it.
    if (!isOpen()) {
      handle.close();
    }
  }

  private static final class Handle implements ConnectionHandle {

    private final DataSource source;
    private @Nullable Connection connectionInUse;

    Handle(DataSource source) {
      this.source = source;
    }

    @Override
    public Connection getConnection() {
      try {
        connectionInUse = source.getConnection();
        return connectionInUse;
      } catch (SQLException failure) {
        throw new CannotGetJdbcConnectionException("Failed to obtain JDBC Connection", failure);
      }
    }

    @Override
    public void releaseConnection(Connection connection) {
      close();
    }

    void close() {
      Connection connection = connectionInUse;
      connectionInUse = null;
      if (connection != null) {
        FencedTransaction.quietly(() -> DataSourceUtils.doCloseConnection(connection, source));
      }
    }
  }
}
