package dev.holdfast.spring.boot.sql;

import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.JdbcLocks;
import dev.holdfast.jdbc.store.JdbcStoreProvider;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.store.ConnectFailures;
import dev.holdfast.spring.boot.store.StoreChoice;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import java.sql.SQLException;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.NoUniqueBeanDefinitionException;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Connects the auto-configured client to the application's database, or to a SQL address. */
public record SqlStore(
    HoldfastProperties.Jdbc properties,
    ObjectProvider<DataSource> markedSources,
    ConfigurableListableBeanFactory beans) {

  private static final Duration DEFAULT_CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final String INITIALIZE_SCHEMA = "holdfast.jdbc.initialize-schema";
  private static final String CREATION_ADVICE = "set " + INITIALIZE_SCHEMA + "=always";

  /**
   * An empty, lazy bean that depends on Flyway, Liquibase and SQL scripts, so requesting it runs
   * the migrations. Only the SQL store requests it. The client bean does not depend on the
   * migrations directly, because with another store a migration may itself need the client.
   */
  public static final class Migrations {}

  /**
   * Runs the migrations and connects. If the database is unreachable, startup fails only with
   * {@code failFast}. If the database refuses the client, for example because a table or privilege
   * is missing, startup always fails, because every lock call would fail too.
   *
   * @param settings applies the application's settings to a builder
   */
  public LockClient connect(
      Store store, String clientName, boolean failFast, UnaryOperator<LockClientBuilder> settings) {
    Map<String, String> options = options(store);
    LockTables tables =
        new LockTables(options.getOrDefault("prefix", "holdfast"), connectTimeout());
    Supplier<LockClientBuilder> builders = builders(store, options, clientName, tables);
    beans.getBean(Migrations.class);
    return ConnectFailures.connectEagerly(
        lazy -> {
          LockClientBuilder builder = builders.get();
          return tables.usedBy(
              settings.apply(lazy ? builder.lazyConnect(true) : builder).connect());
        },
        failFast,
        "Locks fail until their database is available",
        refusal ->
            new HoldfastConfigurationException(
                "Holdfast cannot keep locks in the database. " + refusal.getMessage(),
                action(refusal, store, options)));
  }

  private Supplier<LockClientBuilder> builders(
      Store store, Map<String, String> options, String clientName, LockTables tables) {
    if (!store.isApplicationDatabase()) {
      String url = store.address().with(options).withSecrets();
      // The property would conflict with an option in the address.
      return store.address().options().containsKey("createTables")
          ? () -> LockClient.builder(url)
          : () -> LockClient.builder(url).store(new JdbcStoreProvider(null, CREATION_ADVICE));
    }
    DataSourceCopier copier = new DataSourceCopier(connectTimeout(), clientName);
    DataSource source = new CurrentDataSource(copies(copier), tables);
    // Make Spring close the client before the data sources. Closing the client waits for lock
    // holders, and they may still need the data sources.
    for (String name : beans.getBeanNamesForType(DataSource.class, true, false)) {
      beans.registerDependentBean(name, StoreChoice.CLIENT_BEAN);
    }
    return () ->
        JdbcLocks.builder(source, options).store(new JdbcStoreProvider(source, CREATION_ADVICE));
  }

  private Duration connectTimeout() {
    return Objects.requireNonNullElse(properties.connectTimeout(), DEFAULT_CONNECT_TIMEOUT);
  }

  private Supplier<DataSource> copies(DataSourceCopier copier) {
    DataSource marked = onlyOrPrimary(markedSources);
    DataSource bean =
        marked != null ? marked : onlyOrPrimary(beans.getBeanProvider(DataSource.class));
    if (bean == null) {
      throw new HoldfastConfigurationException(
          "holdfast.store=jdbc is set, but the application has no DataSource.",
          "Add spring-boot-starter-jdbc and set spring.datasource.url, or replace holdfast.store"
              + " with\n\n    holdfast.url=jdbc:postgresql://HOST/DATABASE");
    }
    return () -> copier.copy(bean, marked != null);
  }

  private static @Nullable DataSource onlyOrPrimary(ObjectProvider<DataSource> sources) {
    try {
      return sources.getIfAvailable();
    } catch (NoUniqueBeanDefinitionException several) {
      throw new HoldfastConfigurationException(
          "holdfast.store=jdbc cannot choose among the DataSource beans "
              + several.getBeanNamesFound()
              + ".",
          "Annotate exactly one of them with @HoldfastDataSource.");
    }
  }

  /** Returns the store's options: those of the address, overridden by the properties. */
  private Map<String, String> options(Store store) {
    Map<String, String> options = new LinkedHashMap<>(store.address().options());
    put(options, "prefix", properties.tablePrefix());
    put(options, "timeout", properties.timeout());
    put(options, "connectTimeout", properties.connectTimeout());
    put(options, "longestTtl", properties.longestTtl());
    put(options, "listen", properties.listen());
    put(options, "listenUrl", properties.listenUrl());
    InitializeSchema mode = properties.initializeSchema();
    String create = Boolean.toString(mode == null || mode == InitializeSchema.ALWAYS);
    String inAddress = options.putIfAbsent("createTables", create);
    if (mode != null && inAddress != null && !inAddress.equalsIgnoreCase(create)) {
      throw new HoldfastConfigurationException(
          "%s=%s conflicts with the option createTables in holdfast.url."
              .formatted(INITIALIZE_SCHEMA, mode.name().toLowerCase(Locale.ROOT)),
          "Remove one of them.");
    }
    return options;
  }

  private static void put(Map<String, String> options, String name, @Nullable Object value) {
    if (value != null) {
      options.put(
          name,
          value instanceof Duration duration
              ? duration.toMillis() + "ms"
              : value.toString().strip());
    }
  }

  private static String action(
      StoreRefusedException refusal, Store store, Map<String, String> options) {
    // PostgreSQL's insufficient_privilege and invalid_schema_name; ER_TABLEACCESS_DENIED_ERROR of
    // MariaDB and MySQL.
    boolean lacksPrivilege =
        refusal.getCause() instanceof SQLException error
            && ("42501".equals(error.getSQLState())
                || "3F000".equals(error.getSQLState())
                || error.getErrorCode() == 1142);
    if (!lacksPrivilege && !String.valueOf(refusal.getMessage()).contains("does not exist, or")) {
      return "Correct the database, or the connection settings in "
          + (store.isApplicationDatabase() ? "spring.datasource.*." : "holdfast.url.");
    }
    return ("The database user needs SELECT, INSERT, UPDATE and DELETE on the tables %1$s_session"
            + " and %1$s_resource. Holdfast creates them only if %2$s is unset or 'always', and the"
            + " user may create tables. Otherwise create them in a migration; the holdfast-jdbc jar"
            + " has these:\n\n"
            + "    Flyway:    classpath:dev/holdfast/jdbc/flyway/{vendor}\n"
            + "    Liquibase: dev/holdfast/jdbc/liquibase/changelog.yaml\n"
            + "    SQL:       dev/holdfast/jdbc/schema/postgresql.sql and mysql.sql\n\n"
            + "If the tables belong in another schema than the connection's default, such as Flyway's, set\n\n"
            + "    holdfast.jdbc.table-prefix=SCHEMA.holdfast")
        .formatted(options.getOrDefault("prefix", "holdfast"), INITIALIZE_SCHEMA);
  }
}
