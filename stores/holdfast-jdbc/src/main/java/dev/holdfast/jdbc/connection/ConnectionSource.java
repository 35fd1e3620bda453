package dev.holdfast.jdbc.connection;

import dev.holdfast.Credentials;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/** Opens connections, from an address or a {@code DataSource}. Thread-safe; blocks. */
public interface ConnectionSource {

  /**
   * Opens a connection.
   *
   * @param credentials replace the configured login; null for none
   */
  Connection open(@Nullable Credentials credentials) throws SQLException;

  /** Closes a connection that is idle. */
  default void close(Connection connection) throws SQLException {
    connection.close();
  }

  /** Whether a thread is waiting for a {@code DataSource} to supply a connection. */
  default boolean isAwaitingDataSource() {
    return false;
  }

  /** Returns the source for a {@code DataSource}, which may be a pool. */
  static ConnectionSource of(DataSource dataSource) {
    return new ConnectionSource() {
      private final AtomicInteger waiting = new AtomicInteger();

      @Override
      public Connection open(@Nullable Credentials credentials) throws SQLException {
        waiting.incrementAndGet();
        try {
          return credentials == null
              ? dataSource.getConnection()
              : dataSource.getConnection(credentials.username(), credentials.password());
        } finally {
          waiting.decrementAndGet();
        }
      }

      @Override
      public boolean isAwaitingDataSource() {
        return waiting.get() > 0;
      }

      // Aborts first, so that a pool does not reuse a connection with changed settings.
      @Override
      public void close(Connection connection) throws SQLException {
        try (connection) {
          connection.abort(Runnable::run);
        }
      }
    };
  }
}
