package dev.holdfast.jdbc;

import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.jdbc.store.JdbcStoreProvider;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.StoreAddress;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import javax.sql.DataSource;

/** Builds lock clients on a {@link DataSource}, and creates the tables of the SQL store. */
public final class JdbcLocks {

  private JdbcLocks() {}

  /**
   * Returns a builder for a client that keeps its locks in a data source's database.
   *
   * <p>The client keeps two connections open, and a third on PostgreSQL. Prefer a data source
   * without a pool: threads that wait for a lock inside a transaction can exhaust a shared pool, so
   * that the client cannot replace a failed connection. To replace a silently dropped one in time,
   * a pool needs room for one more connection, and should keep none idle.
   *
   * @param dataSource connects to PostgreSQL, MariaDB or MySQL; the client does not close it
   * @return a builder with the defaults set
   */
  public static LockClientBuilder builder(DataSource dataSource) {
    return builder(dataSource, Map.of());
  }

  /**
   * Returns a builder as {@link #builder(DataSource)} does, with options.
   *
   * @param dataSource connects to PostgreSQL, MariaDB or MySQL
   * @param options Holdfast's options of a SQL address, such as {@code createTables} or {@code
   *     prefix}; they are validated when the client connects
   * @return a builder with the defaults set
   */
  public static LockClientBuilder builder(DataSource dataSource, Map<String, String> options) {
    StoreAddress address =
        new StoreAddress(JdbcOptions.DATA_SOURCE_SCHEME, "", Optional.empty(), "", "", options);
    return LockClient.builder(address.withSecrets())
        .store(new JdbcStoreProvider(Objects.requireNonNull(dataSource, "dataSource")));
  }

  /**
   * Creates the tables {@code holdfast_session} and {@code holdfast_resource} unless they exist.
   *
   * @param connection a connection with the privilege to create tables; it is not committed or
   *     closed
   * @throws SQLException if the database is not supported, or a statement fails
   */
  public static void createTables(Connection connection) throws SQLException {
    new Schema(new Tables(new Sql(connection), Dialect.of(connection), TableNames.DEFAULT))
        .create();
  }
}
