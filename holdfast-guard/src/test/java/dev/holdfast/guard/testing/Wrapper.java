package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Traits.Trait;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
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
public final class Wrapper implements AutoCloseable {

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
    private final Function<Target, DataSource> lenders;

    Source(Wrapper wrapper, Supplier<Target> target, Function<Target, DataSource> lenders) {
      this.wrapper = wrapper;
      this.target = target;
      this.lenders = lenders;
    }

    @Override
    public Connection getConnection() throws SQLException {
      return wrapper.lend(target.get(), lenders);
    }

    @Override
    public Connection getConnection(String user, String password) throws SQLException {
      return getConnection();
    }
  }

  public static class Router extends AbstractRoutingDataSource {
    @Override
    protected Object determineCurrentLookupKey() {
      return KEY.get();
    }
  }

  public final Traits traits;

  /** Sends the replica's reads to the primary. */
  volatile boolean bypassesReplica;

  /** Called before a statement or commit reaches a server. */
  public volatile BiConsumer<Target, String> listener = (target, sql) -> {};

  /** Called after the listener, with the driver's connection. */
  volatile SpyDataSource.Listener observer = SpyDataSource.NONE;

  public final PoolGroup pools;
  public final Tenancy tenancy;

  public Wrapper(Traits traits, Function<Target, String> urls) {
    this.traits = traits;
    tenancy = new Tenancy(traits);
    pools =
        new PoolGroup(
            traits,
            urls,
            target ->
                (sql, connection) -> {
                  listener.accept(target, sql);
                  observer.before(sql, connection);
                });
  }

  /** For use outside a Spring context, which would initialize a router. */
  public DataSource initializedDataSource() {
    DataSource source = dataSource();
    if (source instanceof Router router) {
      router.initialize();
    }
    return source;
  }

  public DataSource dataSource() {
    return dataSource(pools::get);
  }

  public DataSource dataSource(Function<Target, DataSource> lenders) {
    if (traits.isBarePool()) {
      return pools.get(Target.PRIMARY);
    }
    if (!traits.has(Trait.SPRING_ROUTER)) {
      return new Source(this, KEY::get, lenders);
    }
    Map<Object, Object> targets = new HashMap<>();
    pools.targets().forEach(target -> targets.put(target, new Source(this, () -> target, lenders)));
    Router router = new Router();
    router.setTargetDataSources(targets);
    router.setDefaultTargetDataSource(targets.get(Target.PRIMARY));
    return router;
  }

  public void routed(Target target, Runnable work) {
    Target previous = KEY.get();
    KEY.set(target);
    try {
      work.run();
    } finally {
      KEY.set(previous);
    }
  }

  /** Runs the work, and then commits or rolls back beneath everything that was lent. */
  public void inScope(Runnable work) {
    Scope scope = new Scope();
    SCOPE.set(scope);
    boolean commit = false;
    try {
      work.run();
      commit = !scope.rollbackOnly;
    } finally {
      SCOPE.remove();
      endAll(new ArrayList<>(scope.connections.values()), commit);
    }
  }

  /** After a failed commit, the remaining connections are rolled back. */
  private static void endAll(List<Connection> open, boolean commit) {
    try {
      while (!open.isEmpty()) {
        end(open.remove(0), commit);
      }
    } finally {
      open.forEach(connection -> end(connection, false));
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

  private Connection lend(Target target, Function<Target, DataSource> lenders) throws SQLException {
    DataSource pool =
        lenders.apply(bypassesReplica && target == Target.REPLICA ? Target.PRIMARY : target);
    Scope scope = SCOPE.get();
    if (scope == null) {
      return borrow(pool);
    }
    if (!scope.connections.containsKey(target)) {
      Connection connection = strictSavepoints(borrow(pool));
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

  private Connection borrow(DataSource pool) throws SQLException {
    return parsing(Connection.class, tenancy.wrap(pool.getConnection()));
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

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  public static <T> T proxy(Class<T> type, InvocationHandler handler) {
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

  public static Object forward(Object target, Method method, Object[] args) throws Throwable {
    try {
      return method.invoke(target, args);
    } catch (InvocationTargetException e) {
      throw e.getCause();
    }
  }

  @Override
  public void close() {
    pools.close();
  }
}
