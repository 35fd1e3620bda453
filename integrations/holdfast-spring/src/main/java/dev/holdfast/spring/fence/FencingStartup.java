package dev.holdfast.spring.fence;

import dev.holdfast.LockClient;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.FencingSettings;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.support.Libraries;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.SingletonBeanRegistry;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SmartDataSource;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationUtils;

/** Finds out whether the guard table is needed and may be created, and creates it. Stateless. */
record FencingStartup(ListableBeanFactory beans) {

  private static final Logger LOGGER = System.getLogger(FencingStartup.class.getName());

  /**
   * Probes the data sources, and creates the guard table in the primary transaction manager's
   * database. If all locks are in the SQL store, {@code initialize-schema=always} leaves that to
   * the first call, which knows whether the table is needed.
   */
  void run(Fencing.Setup known, String methodName) {
    InitializeSchema mode = schemaInitialization();
    String previousStore = previousStore();
    StartupProbe probe = newProbe(known);
    Map<Object, DataSource> others = new LinkedHashMap<>();
    known.sources().forEach(source -> addProxy(others, source));
    Fencing.singletons(beans, JdbcTemplate.class).stream()
        .flatMap(template -> Stream.ofNullable(template.getDataSource()))
        .forEach(source -> addProxy(others, source));
    // Such a data source may hand out a connection that the application is using.
    others.values().removeIf(SmartDataSource.class::isInstance);
    FencedManager primary = known.primary();
    if (primary != null && (mode == InitializeSchema.EMBEDDED || isTableRequested())) {
      others.remove(TransactionSynchronizationUtils.unwrapResourceIfNecessary(primary.source));
      initialize(probe, primary.source, methodName);
    }
    // An application that leaves the SQL store may never have needed the table. Failing here stops
    // the rollout before it replaces the instances that still work.
    if (primary != null
        && previousStore != null
        && StoreAddress.isSql(previousStore)
        && probe.lacksTable(primary.source)) {
      throw LockedMethod.unfenceable(
          methodName,
          ("a move between stores needs the guard table %s, which is missing. Create it with a"
                  + " migration, or set holdfast.jdbc.initialize-schema=always")
              .formatted(known.fencer().tableName()));
    }
    StartupProbe.inBackground(List.copyOf(others.values()), it -> probe.run(it, false));
    String refusal = primary == null ? null : probe.shardingRefusals().get(primary.source);
    if (refusal != null) {
      throw LockedMethod.unfenceable(methodName, refusal);
    }
  }

  /**
   * Gives an in-memory H2 its guard table, which a call inside its caller's transaction could not
   * create. It warns of nothing, because the application may never fence.
   */
  void createTableInMemory(Supplier<Fencer> fencer) {
    if (schemaInitialization() != InitializeSchema.EMBEDDED
        || !Libraries.hasClass("org.h2.Driver")) {
      return;
    }
    TransactionManager primary = beans.getBeanProvider(TransactionManager.class).getIfUnique();
    DataSource source = primary == null ? null : TransactionConnections.dataSource(primary);
    if (source != null && !(source instanceof SmartDataSource)) {
      Fencer creator = fencer.get();
      StartupProbe.inBackground(
          List.of(source),
          it -> {
            try (Connection connection = it.getConnection()) {
              if (creator.createsTable(connection)) {
                creator.createTable(connection);
              }
            }
          });
    }
  }

  boolean isTableRequested() {
    return schemaInitialization() == InitializeSchema.ALWAYS && needsTable();
  }

  private boolean needsTable() {
    String[] clients = clientNames();
    boolean onlySqlStores = clients.length > 0 && sqlClients(clients).count() == clients.length;
    return previousStore() != null || !onlySqlStores || declaresGuard();
  }

  private StartupProbe newProbe(Fencing.Setup known) {
    return new StartupProbe(
        known.fencer(),
        needsTable(),
        sqlClients(clientNames()).map(FencingStartup::lockTable).collect(Collectors.toSet()),
        known.managers(),
        new ConcurrentHashMap<>());
  }

  private String[] clientNames() {
    return beans.getBeanNamesForType(LockClient.class, false, false);
  }

  private @Nullable String previousStore() {
    return beans
        .getBeanProvider(StoreMove.class)
        .getIfUnique(() -> new StoreMove(null))
        .previousStore();
  }

  private void initialize(StartupProbe probe, DataSource source, String methodName) {
    String refusal = null;
    try {
      refusal = probe.run(source, true);
    } catch (SQLException | RuntimeException failure) {
      // A routing data source may throw an unchecked exception, because no database is selected.
      if (schemaInitialization() == InitializeSchema.ALWAYS && failure instanceof SQLException) {
        throw new DataAccessResourceFailureException(
            "Could not initialize the guard table (holdfast.jdbc.initialize-schema)", failure);
      }
      LOGGER.log(Level.DEBUG, "The first fenced call will initialize the guard table", failure);
    }
    if (refusal != null) {
      throw LockedMethod.unfenceable(methodName, refusal);
    }
  }

  static void addProxy(Map<Object, DataSource> proxies, DataSource source) {
    proxies.computeIfAbsent(
        TransactionSynchronizationUtils.unwrapResourceIfNecessary(source),
        key -> DataSourceProxy.of(source));
  }

  /** The client beans that exist and use the SQL store. Does not instantiate lazy ones. */
  private Stream<LockClient> sqlClients(String[] names) {
    return Stream.of(names)
        .flatMap(name ->
            beans instanceof SingletonBeanRegistry registry
                    && registry.getSingleton(name) instanceof LockClient client
                    && StoreAddress.isSql(String.valueOf(client.store()))
                ? Stream.of(client)
                : Stream.empty());
  }

  private static String lockTable(LockClient client) {
    Matcher prefix = Pattern.compile("(?i)[?&]prefix=([\\w.]+)").matcher(client.location());
    return (prefix.find() ? prefix.group(1) : "holdfast") + "_resource";
  }

  boolean declaresGuard() {
    return Stream.of(JdbcGuard.class, JdbcTemplateGuard.class)
        .anyMatch(type ->
            BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false).length
                > 0);
  }

  InitializeSchema schemaInitialization() {
    FencingSettings settings = beans.getBeanProvider(FencingSettings.class).getIfAvailable();
    return settings == null ? InitializeSchema.EMBEDDED : settings.initializeSchema();
  }
}
