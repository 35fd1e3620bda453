package dev.holdfast.sql;

import static dev.holdfast.sql.SqlTransactions.findClass;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.sql.Statement;
import java.sql.Wrapper;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Finds the connection beneath the wrappers that interpret SQL. ShardingSphere-JDBC 5 refuses some
 * of our statements, and answers others without asking the server. Seata's AT mode refuses some,
 * and would lock and undo our rows. Other wrappers stay in place, because they may route each
 * statement. Uses reflection, because both libraries are optional and have renamed their API.
 */
public final class ParsingWrappers {

  public static final String SEATA_IS_HIDDEN =
      "Seata's AT mode would interpret the fencing statements, because another wrapper hides its"
          + " connection. Put that wrapper beneath Seata's DataSourceProxy";

  private static final @Nullable Class<?> SHARDING_CONNECTION =
      findClass("org.apache.shardingsphere.driver.jdbc.core.connection.ShardingSphereConnection");
  private static final @Nullable Class<?> SEATA_STATEMENT =
      findSeataClass("rm.datasource.StatementProxy");
  private static final @Nullable Class<?> SEATA_CONTEXT =
      findSeataClass("core.context.RootContext");

  private ParsingWrappers() {}

  public static boolean hasShardingSphere() {
    return SHARDING_CONNECTION != null;
  }

  /** ShardingSphere 5.5.3 closes a connection's results when its auto-commit is turned on. */
  public static boolean autoCommitClosesResults(Connection connection) throws SQLException {
    return find(connection, SHARDING_CONNECTION) != null;
  }

  /** Why a check and the writes could commit separately on this connection; null if they cannot. */
  public static @Nullable String refusal(Connection connection) throws SQLException {
    Object logical = find(connection, SHARDING_CONNECTION);
    if (logical == null) {
      return null;
    }
    Object context = get(logical, "getContextManager");
    Object name = get(logical, "getCurrentDatabaseName|getDatabaseName");
    int databases = ((Map<?, ?>) call(context, "getStorageUnits|getDataSourceMap", name)).size();
    if (databases != 1) {
      return ("ShardingSphere spreads its statements over %d databases, and a guard row in one of them proves"
              + " nothing for the others. Keep the token in the rows with a FencedTable instead")
          .formatted(databases);
    }
    Map<?, ?> settings =
        (Map<?, ?>) get(context, "getMetaDataContexts", "getMetaData", "getProps", "getProps");
    boolean oneConnection =
        Objects.toString(settings.get("max-connections-size-per-query"), "1").equals("1");
    return oneConnection
            && (Boolean) get(manager(logical), "getConnectionTransaction", "isLocalTransaction")
        ? null
        : "ShardingSphere may commit the check apart from the writes. Use LOCAL transactions, and"
            + " max-connections-size-per-query: 1";
  }

  /** The connection that the open transaction uses; the argument itself without these wrappers. */
  public static Connection physical(Connection connection) throws SQLException {
    Object logical = find(connection, SHARDING_CONNECTION);
    // The metadata leads past a fencing proxy on the inner pool.
    return logical == null
        ? beneathSeata(connection)
        : ((Connection) get(manager(logical), "getRandomConnection")).getMetaData().getConnection();
  }

  /** The transaction must still end through the argument, which writes Seata's undo log. */
  public static Connection beneathSeata(Connection connection) throws SQLException {
    if (SEATA_STATEMENT == null) {
      return connection;
    }
    // Seata's connection passes unwrap on. Its statements also show through a lazy connection.
    try (Statement statement = connection.createStatement()) {
      Object proxy = find(statement, SEATA_STATEMENT);
      return proxy == null
          ? connection
          : beneathSeata((Connection) get(proxy, "getConnectionProxy", "getTargetConnection"));
    }
  }

  /** Whether Seata interprets this connection's statements now. Takes no round trip. */
  public static boolean isParsedBySeata(Connection connection) {
    try {
      if (SEATA_CONTEXT != null
          && "AT".equals(String.valueOf(SEATA_CONTEXT.getMethod("getBranchType").invoke(null)))) {
        // Seata refuses every procedure call in a global transaction, and drivers refuse this one.
        connection.prepareCall(null).close();
      }
      return false;
    } catch (ReflectiveOperationException | SQLException | RuntimeException refused) {
      return Arrays.stream(refused.getStackTrace())
          .anyMatch(
              it -> it.getClassName().endsWith("seata.rm.datasource.AbstractConnectionProxy"));
    }
  }

  private static @Nullable Object find(Wrapper wrapper, @Nullable Class<?> type)
      throws SQLException {
    if (type == null) {
      return null;
    }
    return type.isInstance(wrapper)
        ? wrapper
        : wrapper.isWrapperFor(type) ? wrapper.unwrap(type) : null;
  }

  private static Object manager(Object logical) throws SQLException {
    return get(logical, "getDatabaseConnectionManager|getConnectionManager");
  }

  private static Object get(Object target, String... getters) throws SQLException {
    Object result = target;
    for (String getter : getters) {
      result = call(result, getter);
    }
    return result;
  }

  /** Calls the first of the alternatives that exists. */
  private static Object call(Object target, String alternatives, Object... arguments)
      throws SQLException {
    Class<?>[] types = Arrays.stream(arguments).map(Object::getClass).toArray(Class<?>[]::new);
    ReflectiveOperationException failure = null;
    for (String name : alternatives.split("\\|", -1)) {
      try {
        return Objects.requireNonNull(
            target.getClass().getMethod(name, types).invoke(target, arguments));
      } catch (ReflectiveOperationException unusable) {
        if (unusable.getCause() instanceof SQLException error) {
          throw error;
        }
        failure = unusable;
      }
    }
    throw new SQLFeatureNotSupportedException(
        "This version of " + target.getClass().getName() + " cannot be fenced", failure);
  }

  private static @Nullable Class<?> findSeataClass(String name) {
    Class<?> current = findClass("org.apache.seata." + name);
    return current == null ? findClass("io.seata." + name) : current;
  }
}
