package dev.holdfast.spring.boot.sql;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Opens a new connection for each call, and prepares it as the application's pool would, so that
 * the lock client sees the same tables as the application. Immutable; called on the lock client's
 * connecting threads.
 *
 * @param login asked only when it connects, because a provider may call a remote service
 */
record UnpooledDataSource(Opener opener, Supplier<Login> login, Setup setup)
    implements ConnectingDataSource {

  /** A user and a password. If one is null, the URL or the driver properties supply it. */
  record Login(@Nullable String user, @Nullable String password) {
    @Override
    public String toString() {
      return "Login[user=" + user + "]";
    }
  }

  /** The settings that a pool applies to each new connection. */
  record Setup(@Nullable String catalog, @Nullable String schema, List<String> statements) {

    Setup(@Nullable String catalog, @Nullable String schema, @Nullable String statement) {
      this(catalog, schema, statement == null ? List.of() : List.of(statement));
    }

    private void applyTo(Connection connection) throws SQLException {
      connection.setAutoCommit(true);
      if (catalog != null) {
        connection.setCatalog(catalog);
      }
      if (schema != null) {
        connection.setSchema(schema);
      }
      for (String sql : statements) {
        try (Statement statement = connection.createStatement()) {
          statement.execute(sql);
        }
      }
    }
  }

  /** Opens physical connections. */
  @FunctionalInterface
  interface Opener {

    Connection open(Login login) throws SQLException;

    static Opener of(DataSource source) {
      return login ->
          login.user() == null
              ? source.getConnection()
              : source.getConnection(login.user(), login.password());
    }
  }

  @Override
  public Connection getConnection() throws SQLException {
    return open(login.get());
  }

  /** An empty user, which a {@code CredentialsSupplier} may return, means the pool's user. */
  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    return open(new Login(user == null || user.isEmpty() ? login.get().user() : user, password));
  }

  private Connection open(Login current) throws SQLException {
    Connection connection = opener.open(current);
    try {
      setup.applyTo(connection);
      return connection;
    } catch (SQLException | RuntimeException failure) {
      try (connection) {
        throw failure;
      }
    }
  }
}
