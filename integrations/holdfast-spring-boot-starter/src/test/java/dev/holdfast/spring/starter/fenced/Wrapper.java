package dev.holdfast.spring.starter.fenced;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.spring.starter.fenced.Cluster.Target;
import dev.holdfast.spring.starter.fenced.Traits.Trait;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import javax.sql.DataSource;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.AbstractDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/** A library between the data source bean and the pools, which behaves as its traits say. */
final class Wrapper implements AutoCloseable {

  private static final Pattern SEVERAL_STATEMENTS = Pattern.compile(";\\s*\\S");
  private static final ThreadLocal<Target> KEY = ThreadLocal.withInitial(() -> Target.PRIMARY);
  private static final ThreadLocal<Scope> SCOPE = new ThreadLocal<>();

  private static final class Scope {
    final Map<Target, Connection> connections = new EnumMap<>(Target.class);
    final Map<Target, Connection> handles = new EnumMap<>(Target.class);
    boolean rollbackOnly;
    boolean readOnly;

    /** Whether the open transaction was declared read-only, and its rollback was dropped. */
    boolean readOnlyTransactionLeftOpen;
  }

  /** Not final, so that Holdfast can proxy it. */
  static class Source extends AbstractDataSource {
    private final Wrapper wrapper;
    private final Supplier<Target> target;

    Source(Wrapper wrapper, Supplier<Target> target) {
      this.wrapper = wrapper;
      this.target = target;
    }

    @Override
    public Connection getConnection() throws SQLException {
      return wrapper.lend(target.get());
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
      return getConnection();
    }
  }

  static class Router extends AbstractRoutingDataSource {
    @Override
    protected Object determineCurrentLookupKey() {
      return KEY.get();
    }
  }

  final Traits traits;

  /** Sends the replica's reads to the primary. */
  volatile boolean bypassesReplica;

  /** Called before a statement or commit reaches a server. */
  volatile BiConsumer<Target, String> listener = (target, sql) -> {};

  private final Map<Target, HikariDataSource> pools = new EnumMap<>(Target.class);

  Wrapper(Traits traits, Function<Target, String> urls) {
    this.traits = traits;
    for (Target target :
        EnumSet.of(Target.PRIMARY, traits.has(Trait.REPLICA) ? Target.REPLICA : traits.home())) {
      SpyDataSource spy = new SpyDataSource(urls.apply(target));
      spy.listener = (sql, connection) -> listener.accept(target, sql);
      HikariDataSource pool = new HikariDataSource();
      pool.setDataSource(spy);
      pool.setMinimumIdle(0);
      pool.setAutoCommit(!traits.has(Trait.AUTO_COMMIT_OFF));
      pools.put(target, pool);
    }
  }

  DataSource dataSource() {
    if (traits.isOrdinary() && pools.size() == 1) {
      return pools.get(Target.PRIMARY);
    }
    if (!traits.has(Trait.SPRING_ROUTER)) {
      return new Source(this, KEY::get);
    }
    Map<Object, Object> targets = new HashMap<>();
    pools.keySet().forEach(target -> targets.put(target, new Source(this, () -> target)));
    Router router = new Router();
    router.setTargetDataSources(targets);
    router.setDefaultTargetDataSource(targets.get(Target.PRIMARY));
    return router;
  }

  void routed(Target target, Runnable work) {
    Target previous = KEY.get();
    KEY.set(target);
    try {
      work.run();
    } finally {
      KEY.set(previous);
    }
  }

  /** Runs the work, and then commits or rolls back beneath everything that was lent. */
  void inScope(Runnable work) {
    Scope scope = new Scope();
    SCOPE.set(scope);
    boolean commit = false;
    try {
      work.run();
      commit = !scope.rollbackOnly;
    } finally {
      SCOPE.remove();
      for (Connection connection : scope.connections.values()) {
        end(connection, commit);
      }
    }
  }

  /**
   * Whether a write would now be in a transaction that another borrower has declared read-only. It
   * succeeds only if an earlier query began that transaction, and fencing commits such queries.
   */
  boolean isDeclaredReadOnly() {
    Scope scope = SCOPE.get();
    return scope != null
        && !traits.has(Trait.DEFERS_COMMIT)
        && (scope.readOnly || scope.readOnlyTransactionLeftOpen);
  }

  private static void end(Connection connection, boolean commit) {
    try (connection) {
      if (connection.getAutoCommit()) {
        return;
      }
      if (commit) {
        connection.commit();
      } else {
        connection.rollback();
      }
    } catch (SQLException e) {
      // A failed rollback must not hide the exception that caused it.
      if (commit) {
        throw new UncategorizedSQLException("The scope's commit", null, e);
      }
    }
  }

  private Connection lend(Target target) throws SQLException {
    DataSource pool =
        pools.get(bypassesReplica && target == Target.REPLICA ? Target.PRIMARY : target);
    Scope scope = SCOPE.get();
    if (scope == null) {
      return parsing(Connection.class, pool.getConnection());
    }
    if (!scope.connections.containsKey(target)) {
      Connection connection = strictSavepoints(parsing(Connection.class, pool.getConnection()));
      scope.connections.put(target, connection);
      scope.handles.put(target, handle(connection, scope));
      if (traits.has(Trait.BEGINS)) {
        connection.setAutoCommit(false);
      }
    }
    return traits.has(Trait.NEW_HANDLES)
        ? handle(scope.connections.get(target), scope)
        : scope.handles.get(target);
  }

  private Connection handle(Connection shared, Scope scope) {
    AtomicBoolean closed = new AtomicBoolean();
    return proxy(
        Connection.class,
        (self, method, args) -> {
          if (method.getName().equals("isClosed") && closed.get()) {
            return true;
          }
          boolean dropped =
              switch (method.getName()) {
                case "close" -> {
                  closed.set(traits.has(Trait.NEW_HANDLES));
                  yield true;
                }
                case "commit" -> {
                  scope.readOnlyTransactionLeftOpen = false;
                  yield traits.has(Trait.DEFERS_COMMIT);
                }
                case "setReadOnly" -> {
                  scope.readOnly = (boolean) args[0];
                  yield false;
                }
                case "setAutoCommit" -> traits.has(Trait.IGNORES_AUTO_COMMIT);
                case "rollback" -> {
                  boolean deferred = args == null && traits.has(Trait.DEFERS_ROLLBACK);
                  scope.rollbackOnly |= deferred;
                  boolean ignored = args == null && traits.has(Trait.IGNORES_ROLLBACK);
                  if (args == null) {
                    scope.readOnlyTransactionLeftOpen =
                        (deferred || ignored)
                            && (scope.readOnly || scope.readOnlyTransactionLeftOpen);
                  }
                  yield deferred || ignored;
                }
                default -> false;
              };
          return dropped ? null : forward(shared, method, args);
        });
  }

  /**
   * Fails a program that uses a savepoint after another borrower has ended its transaction.
   * MariaDB's driver would hide that mistake: it sends no COMMIT or ROLLBACK until a table has been
   * used.
   */
  private static Connection strictSavepoints(Connection shared) {
    IdentityHashMap<Object, Boolean> ended = new IdentityHashMap<>();
    return proxy(
        Connection.class,
        (self, method, args) -> {
          Object result = forward(shared, method, args);
          if (result instanceof Savepoint && (args == null || !args[0].equals("holdfast_fenced"))) {
            ended.put(result, false);
          } else if (args == null && method.getName().matches("commit|rollback")) {
            ended.replaceAll((savepoint, before) -> true);
          } else if (args != null && ended.getOrDefault(args[0], false)) {
            throw new SQLException("The savepoint's transaction has ended");
          }
          return result;
        });
  }

  private <T> T parsing(Class<T> type, Object target) {
    if (!traits.has(Trait.REJECTS_CHECKED) && !traits.has(Trait.REJECTS_UNCHECKED)) {
      return type.cast(target);
    }
    return proxy(
        type,
        (self, method, args) -> {
          if (args != null
              && args[0] instanceof String sql
              && SEVERAL_STATEMENTS.matcher(sql).find()) {
            String message = "Cannot parse several statements";
            throw traits.has(Trait.REJECTS_CHECKED)
                ? new SQLException(message)
                : new IllegalArgumentException(message);
          }
          Object result = forward(target, method, args);
          return method.getName().equals("createStatement")
              ? parsing(Statement.class, result)
              : result;
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(
        Proxy.newProxyInstance(
            Wrapper.class.getClassLoader(),
            new Class<?>[] {type},
            (self, method, args) ->
                switch (method.getName()) {
                  case "equals" -> self == args[0];
                  case "hashCode" -> System.identityHashCode(self);
                  default -> handler.invoke(self, method, args);
                }));
  }

  private static Object forward(Object target, Method method, Object[] args) throws Throwable {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  void evictConnections() {
    pools.values().stream()
        .filter(HikariDataSource::isRunning)
        .forEach(pool -> pool.getHikariPoolMXBean().softEvictConnections());
  }

  @Override
  public void close() {
    pools.values().forEach(HikariDataSource::close);
  }
}
