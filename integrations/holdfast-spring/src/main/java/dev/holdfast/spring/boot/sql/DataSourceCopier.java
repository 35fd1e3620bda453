package dev.holdfast.spring.boot.sql;

import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Login;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Opener;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Setup;
import dev.holdfast.spring.fence.FencedDataSource;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.function.Function;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.jdbc.datasource.AbstractDriverBasedDataSource;
import org.springframework.jdbc.datasource.SimpleDriverDataSource;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Creates an unpooled data source with the settings of an application's data source. Threads that
 * wait for a lock inside transactions can exhaust a pool, so the lock client must not depend on it.
 *
 * <p>The settings come from the bean, not from {@code spring.datasource.*}. The bean also reflects
 * Spring Boot's connection details and pool-specific properties, and a user-defined bean may not
 * use {@code spring.datasource.*} at all.
 *
 * <p>The pool libraries and Spring JDBC are optional, so only nested classes, here and in {@link
 * PoolSettings}, refer to their types.
 */
final class DataSourceCopier {

  static final String DEDICATED_DATA_SOURCE_ADVICE =
      "Set holdfast.url to the database instead of holdfast.store, or declare a DataSource without"
          + " a pool for Holdfast:\n\n    @Bean(defaultCandidate = false)\n    @HoldfastDataSource\n"
          + "    DataSource lockDataSource() { ... }";

  private static final String SPRING_JDBC = "org.springframework.jdbc.datasource.";
  private static final String HIKARI = "com.zaxxer.hikari.HikariDataSource";
  private static final List<String> UNPOOLED_TYPES_OF_DRIVERS =
      List.of(
          "org.postgresql.ds.PGSimpleDataSource",
          "org.mariadb.jdbc.MariaDbDataSource",
          "com.mysql.cj.jdbc.MysqlDataSource");

  private final Duration connectTimeout;
  private final String clientName;

  // Guarded by this object's monitor.
  private final Map<List<?>, DataSource> created = new HashMap<>();

  DataSourceCopier(Duration connectTimeout, String clientName) {
    this.connectTimeout = connectTimeout;
    this.clientName = clientName;
  }

  /**
   * Returns a data source with the bean's present settings. Opens no connection.
   *
   * @param trusted whether a data source of an unknown type may be used as it is
   * @throws HoldfastConfigurationException if there is no safe way to connect
   */
  DataSource copy(DataSource bean, boolean trusted) {
    DataSource source = target(bean);
    DataSource copy = copyWithoutAdapter(source, trusted);
    DataSource adapter = unwrap(source, SPRING_JDBC + "UserCredentialsDataSourceAdapter");
    if (adapter == null || copy.equals(source)) {
      return copy;
    }
    // A running Hikari pool also unwraps to an adapter below it, which its copy already calls.
    boolean belowPool = unwrap(source, HIKARI) != null && unwrap(adapter, HIKARI) == null;
    return belowPool ? copy : withSettingsOf(adapter, copy);
  }

  /** Applies the settings of a {@code UserCredentialsDataSourceAdapter}, which has no getters. */
  private static DataSource withSettingsOf(DataSource adapter, DataSource copy) {
    var fields = new DirectFieldAccessor(adapter);
    Function<String, @Nullable String> field = name -> (String) fields.getPropertyValue(name);
    Login login = new Login(field.apply("username"), field.apply("password"));
    return new UnpooledDataSource(
        Opener.of(copy),
        () -> StringUtils.hasLength(login.user()) ? login : new Login(null, null),
        new Setup(field.apply("catalog"), field.apply("schema"), List.of()));
  }

  private DataSource copyWithoutAdapter(DataSource source, boolean trusted) {
    if (unwrap(source, SPRING_JDBC + "lookup.AbstractRoutingDataSource") != null) {
      throw new HoldfastConfigurationException(
          "holdfast.store=jdbc needs one database for all locks, but the DataSource is a router.",
          "Annotate the DataSource bean of that database with @HoldfastDataSource. Or: "
              + DEDICATED_DATA_SOURCE_ADVICE);
    }
    if (unwrap(source, "org.h2.jdbcx.JdbcDataSource") != null) {
      throw DriverOpener.unsupportedDatabase("H2");
    }
    DataSource pool = unwrap(source, HIKARI);
    if (pool != null) {
      return PoolSettings.Hikari.copy(pool, this);
    }
    pool = unwrap(source, "org.apache.tomcat.jdbc.pool.DataSource");
    if (pool != null) {
      return PoolSettings.Tomcat.copy(pool, this);
    }
    pool = unwrap(source, "org.apache.commons.dbcp2.BasicDataSource");
    if (pool != null) {
      return PoolSettings.Dbcp2.copy(pool, this);
    }
    // A pool that is marked for Holdfast is used as it is.
    pool = trusted ? null : unwrap(source, "com.alibaba.druid.pool.DruidDataSource");
    if (pool != null && PoolSettings.Druid.isReadable(pool)) {
      return PoolSettings.Druid.copy(pool, this);
    }
    DataSource driverBased = unwrap(source, SPRING_JDBC + "AbstractDriverBasedDataSource");
    // An application's subclass may connect in another way, so its settings are not copied.
    if (driverBased != null
        && ClassUtils.getUserClass(driverBased).getName().startsWith(SPRING_JDBC)
        && (!trusted || driverBased.equals(source))) {
      return DriverBased.copy(driverBased, this);
    }
    if (trusted) {
      return source;
    }
    for (String type : UNPOOLED_TYPES_OF_DRIVERS) {
      DataSource unpooled = unwrap(source, type);
      if (unpooled != null) {
        return unpooled;
      }
    }
    throw unknownSettings(source);
  }

  /** Returns the opener for a pool's URL; see {@link DriverOpener}. */
  Opener opener(
      DataSource pool,
      @Nullable String url,
      @Nullable Object driver,
      @Nullable Properties properties) {
    if (url == null) {
      throw unknownSettings(pool);
    }
    return new DriverOpener(url, driver, properties, connectTimeout, clientName);
  }

  /** Returns the opener for a pool that gets its connections from another data source. */
  Opener opener(DataSource physical) {
    return Opener.of(copy(physical, true));
  }

  /** Creates a driver's data source once for the same settings, because it may own resources. */
  synchronized DataSource create(String type, Properties properties, Supplier<DataSource> factory) {
    List<?> settings = List.of(type, Map.copyOf(properties));
    DataSource source = created.get(settings);
    if (source == null) {
      source = factory.get();
      try {
        source.setLoginTimeout(Math.toIntExact(connectTimeout.plusMillis(999).toSeconds()));
      } catch (SQLException | UnsupportedOperationException unsupported) {
        // The store's own connect timeout still applies.
      }
      // Earlier settings may contain passwords that have been rotated.
      created.clear();
      created.put(settings, source);
    }
    return source;
  }

  static HoldfastConfigurationException unknownSettings(DataSource source) {
    return new HoldfastConfigurationException(
        "holdfast.store=jdbc opens its own connections, but cannot read the connection settings of "
            + ClassUtils.getUserClass(source).getName()
            + ".",
        DEDICATED_DATA_SOURCE_ADVICE);
  }

  /** Unwraps the data source to the named type; null if it neither is nor wraps that type. */
  private static @Nullable DataSource unwrap(DataSource source, String typeName) {
    try {
      Class<?> type = ClassUtils.forName(typeName, DataSourceCopier.class.getClassLoader());
      if (type.isInstance(source)) {
        return source;
      }
      if (!source.isWrapperFor(type) || !(source.unwrap(type) instanceof DataSource wrapped)) {
        return null;
      }
      DataSource target = target(wrapped);
      return type.isInstance(target) ? target : null;
    } catch (ClassNotFoundException | LinkageError | SQLException | RuntimeException unsupported) {
      return null;
    }
  }

  /** Removes proxies, so that all settings come from one object even during a refresh. */
  private static DataSource target(DataSource source) {
    if (source instanceof FencedDataSource proxy) {
      return target(proxy.unfenced());
    }
    return source instanceof ScopedObject proxy && proxy.getTargetObject() instanceof DataSource it
        ? target(it)
        : source;
  }

  /** Copies Spring's driver-based data sources, including {@code SingleConnectionDataSource}. */
  private static final class DriverBased {

    static DataSource copy(DataSource bean, DataSourceCopier copier) {
      AbstractDriverBasedDataSource source = (AbstractDriverBasedDataSource) bean;
      Object driver = source instanceof SimpleDriverDataSource simple ? simple.getDriver() : null;
      return new UnpooledDataSource(
          copier.opener(bean, source.getUrl(), driver, source.getConnectionProperties()),
          () -> new Login(source.getUsername(), source.getPassword()),
          new Setup(source.getCatalog(), source.getSchema(), List.of()));
    }
  }
}
