package dev.holdfast.spring.fence;

import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.spring.FencingSettings;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import dev.holdfast.spring.FencingTimeouts;
import dev.holdfast.spring.intercept.Warning;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/**
 * Attaches fencing, the check of a lock's fencing token before each commit, to an application's
 * transaction managers. Created for the first {@code @Locked(fenced = true)} method, so
 * applications without one are left untouched. Thread-safe.
 */
public final class Fencing {

  static final String PROXY_HINT =
      "Declare the data source as a bean of a class that is not final, and give the @Bean methods"
          + " of fenced services their class as the return type";

  private static final Logger LOGGER = System.getLogger(Fencing.class.getName());

  /**
   * The application's transaction infrastructure.
   *
   * @param managers the JDBC and JPA transaction managers, with the primary one last
   * @param primary the only or primary manager
   * @param bypassableSources proxies of the data sources that the application can also use directly
   */
  record Setup(
      List<FencedManager> managers,
      @Nullable FencedManager primary,
      List<DataSource> bypassableSources,
      CommitCheck commitCheck,
      FencingTimeouts timeouts,
      TestTransactions testTransactions) {

    List<DataSource> sources() {
      return managers.stream().map(it -> it.source).distinct().toList();
    }

    /**
     * The configured idle timeout; zero for none. If none is set and the call has {@linkplain
     * LockRow lock rows}, returns the lock client's session TTL instead. Some limit is needed then,
     * because nobody else can acquire the lock while an idle transaction keeps such a row locked.
     */
    Duration idleTimeout(List<LockRow> lockRows) {
      Duration idle = timeouts.idleTimeout();
      return idle.isZero() && !lockRows.isEmpty()
          ? Collections.min(lockRows.stream().map(LockRow::sessionTtl).toList())
          : idle;
    }

    SqlDialect.Reset limitIdleTime(Connection connection, List<LockRow> lockRows)
        throws SQLException {
      Duration idle = idleTimeout(lockRows);
      SqlDialect dialect = idle.isZero() ? null : SqlDialect.of(connection);
      return dialect == null ? SqlDialect.NO_RESET : dialect.limitIdleTime(connection, idle);
    }
  }

  private final ListableBeanFactory beans;
  private final AtomicBoolean prepared = new AtomicBoolean();

  // Written once, under this object's monitor.
  private volatile @Nullable Setup setup;

  /** Beans are looked up lazily. */
  public Fencing(ListableBeanFactory beans) {
    this.beans = beans;
  }

  /** Translates an SQL error. Never returns a {@code TransactionException}. */
  static DataAccessException translate(String task, SQLException error) {
    DataAccessException known = new SQLExceptionSubclassTranslator().translate(task, null, error);
    return known == null ? new UncategorizedSQLException(task, null, error) : known;
  }

  Setup setup(String methodName) {
    Setup known = setup;
    return known == null ? attach(methodName) : known;
  }

  /**
   * Creates the guard table, which stores the fencing tokens, in the primary transaction manager's
   * database, or warns that it is missing, so that a failure shows at startup. If all locks are in
   * the SQL store and no guard bean is declared, {@code initialize-schema=always} does not create
   * the table here: it is unnecessary if the locks are in the same database, and only a call can
   * find that out.
   */
  void prepare(String methodName) {
    FencedManager primary = setup(methodName).primary();
    InitializeSchema mode = schemaInitialization();
    if (primary == null || prepared.getAndSet(true)) {
      return;
    }
    if (primary.reliesOnWrapper && bypassesProxy(primary.source)) {
      throw FencedMethod.unfenceableError(
          methodName,
          "its data source wraps a proxied bean, but returns connections that have no proxy. "
              + PROXY_HINT);
    }
    boolean needsTable = !usesOnlySqlStores() || declaresGuard();
    if (!needsTable && mode != InitializeSchema.EMBEDDED) {
      return;
    }
    try {
      Connection connection = primary.source.getConnection();
      try (SqlDialect.Reset unusedClose =
              () -> DataSourceUtils.doCloseConnection(connection, primary.source);
          var unusedAutoCommitReset = GuardTable.withAutoCommit(connection, true)) {
        GuardTable table = guardTable();
        if (!table.create(connection) && needsTable && table.isMissing(connection)) {
          Warning.GUARD_TABLE_MISSING.log(table.name(), connection.getCatalog());
        }
      }
    } catch (SQLException | RuntimeException failure) {
      // Fail startup only for an SQL error with initialize-schema=always. An unchecked exception is
      // expected from a routing data source, because no request has selected a database yet.
      if (mode == InitializeSchema.ALWAYS && failure instanceof SQLException) {
        throw new DataAccessResourceFailureException(
            "Could not initialize the guard table (holdfast.jdbc.initialize-schema)", failure);
      }
      LOGGER.log(Level.DEBUG, "The first fenced call will initialize the guard table", failure);
    }
  }

  /** Whether a connection of the wrapper behind this proxy is seen to lack a proxy of its own. */
  private static boolean bypassesProxy(DataSource proxy) {
    try {
      Connection connection = proxy.getConnection();
      try (SqlDialect.Reset unusedClose =
          () -> DataSourceUtils.doCloseConnection(connection, proxy)) {
        return !FencedConnection.require(connection)
            .target
            .isWrapperFor(FencedConnection.FencedProxy.class);
      }
    } catch (SQLException | RuntimeException unavailable) {
      LOGGER.log(Level.DEBUG, "Cannot probe the data source", unavailable);
      return false;
    }
  }

  /** Whether every lock client uses the SQL store. Does not instantiate lazy client beans. */
  private boolean usesOnlySqlStores() {
    String[] names = beans.getBeanNamesForType(LockClient.class, false, false);
    return names.length > 0
        && beans instanceof SingletonBeanRegistry registry
        && Arrays.stream(names)
            .allMatch(
                name ->
                    registry.getSingleton(name) instanceof LockClient client
                        && LockRowCheck.isSqlStore(String.valueOf(client.store())));
  }

  private boolean declaresGuard() {
    return Stream.of(JdbcGuard.class, JdbcTemplateGuard.class)
        .anyMatch(
            type ->
                BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false).length
                    > 0);
  }

  private InitializeSchema schemaInitialization() {
    FencingSettings settings = beans.getBeanProvider(FencingSettings.class).getIfAvailable();
    return settings == null ? InitializeSchema.EMBEDDED : settings.initializeSchema();
  }

  private GuardTable guardTable() {
    return new GuardTable(
        beans.getBeanProvider(JdbcGuard.class).getIfAvailable(JdbcGuard::create),
        schemaInitialization());
  }

  private Setup attach(String methodName) {
    // Looking up beans may create them, so it happens outside the monitor.
    TransactionManager primary = beans.getBeanProvider(TransactionManager.class).getIfUnique();
    List<FencedManager> managers = new ArrayList<>();
    for (ConfigurableTransactionManager manager : configurableManagers()) {
      if (ensureListener(manager) instanceof FencedManager fenced) {
        managers.add(fenced);
      }
    }
    if (managers.isEmpty()) {
      throw FencedMethod.unfenceableError(
          methodName, "the application has no JDBC or JPA transaction manager with a data source");
    }
    managers.sort(Comparator.comparing(it -> it.transactionManager == primary));
    Setup created =
        new Setup(
            managers,
            managers.stream().filter(it -> it.transactionManager == primary).findAny().orElse(null),
            bypassableSources(managers),
            new LockRowCheck(guardTable(), declaresGuard()),
            beans.getBeanProvider(FencingTimeouts.class).getIfAvailable(FencingTimeouts::defaults),
            beans.getBeanProvider(TestTransactions.class).getIfAvailable(() -> () -> false));
    synchronized (this) {
      if (setup == null) {
        setup = created;
      }
      return setup;
    }
  }

  private List<DataSource> bypassableSources(List<FencedManager> managers) {
    Map<Object, DataSource> sources = new LinkedHashMap<>();
    List<DataSource> candidates = new ArrayList<>();
    managers.stream().filter(it -> it.proxyBypassable).forEach(it -> candidates.add(it.source));
    singletons(DataSource.class).stream()
        .filter(it -> DataSourceProxy.needsProxy(it) && !DataSourceProxy.isAlwaysFenced(it))
        .forEach(candidates::add);
    for (DataSource source : candidates) {
      sources.computeIfAbsent(
          TransactionSynchronizationUtils.unwrapResourceIfNecessary(source),
          key -> DataSourceProxy.of(source));
    }
    for (DataSource source : sources.values()) {
      LOGGER.log(
          Level.WARNING,
          "A data source of {0} has no fencing proxy. Transactions and JdbcTemplate are fenced,"
              + " but connections taken from it directly are not. {1}",
          ((FencedDataSource) source).unfenced().getClass(),
          PROXY_HINT);
    }
    return List.copyOf(sources.values());
  }

  private List<ConfigurableTransactionManager> configurableManagers() {
    return singletons(TransactionManager.class).stream()
        .filter(ConfigurableTransactionManager.class::isInstance)
        .map(ConfigurableTransactionManager.class::cast)
        .toList();
  }

  private <T> List<T> singletons(Class<T> type) {
    return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type, false, true)
        .values()
        .stream()
        .distinct()
        .toList();
  }

  /**
   * Adds a fencing listener to the manager, unless another thread or a related application context
   * has already added one.
   */
  private static synchronized TransactionExecutionListener ensureListener(
      ConfigurableTransactionManager manager) {
    for (TransactionExecutionListener listener : manager.getTransactionExecutionListeners()) {
      if (listener instanceof FencedManager || listener instanceof UnsupportedManager) {
        return listener;
      }
    }
    DataSource source =
        manager instanceof DataSourceTransactionManager jdbc
            ? jdbc.getDataSource()
            : DataSourcePostProcessor.JPA_PRESENT ? Jpa.dataSource(manager) : null;
    TransactionExecutionListener listener = new UnsupportedManager(manager.getClass().getName());
    // A manager with transaction synchronization turned off stays unsupported, because a fenced
    // call could not detect its caller's open transaction.
    if (source != null
        && ((AbstractPlatformTransactionManager) manager).getTransactionSynchronization()
            != AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER) {
      FencedManager fenced = new FencedManager((PlatformTransactionManager) manager, source);
      fenced.proxyConnections();
      listener = fenced;
    }
    // Replace the list instead of adding to it, because other threads may be iterating over it.
    List<TransactionExecutionListener> listeners =
        new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
    listeners.add(listener);
    manager.setTransactionExecutionListeners(listeners);
    return listener;
  }

  /** Rejects fenced calls that use a manager whose commits cannot be checked. */
  private record UnsupportedManager(String type) implements TransactionExecutionListener {
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      FencedCall call = FencedCall.current();
      if (call != null) {
        throw call.rejectAsUnfenceable(
            type
                + " is not a JDBC or JPA transaction manager with a data source and transaction synchronization",
            null);
      }
    }
  }
}
