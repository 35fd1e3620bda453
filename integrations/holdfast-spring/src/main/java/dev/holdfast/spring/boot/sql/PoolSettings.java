package dev.holdfast.spring.boot.sql;

import static dev.holdfast.spring.support.Libraries.property;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.util.PropertyElf;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Login;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Opener;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Setup;
import java.util.Collection;
import java.util.List;
import java.util.Properties;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.apache.tomcat.jdbc.pool.DataSourceProxy;
import org.apache.tomcat.jdbc.pool.PoolConfiguration;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;

/**
 * Copies the connection settings of the common pools. Each pool has its own class, which is loaded
 * only if the application uses that pool.
 */
final class PoolSettings {

  private PoolSettings() {}

  static final class Hikari {

    private Hikari() {}

    static DataSource copy(DataSource pool, DataSourceCopier copier) {
      HikariConfig config = (HikariConfig) pool;
      DataSource physical = physicalSource(config, copier);
      Opener opener =
          physical != null
              ? copier.opener(physical)
              : copier.opener(
                  pool,
                  config.getJdbcUrl(),
                  config.getDriverClassName(),
                  config.getDataSourceProperties());
      return new UnpooledDataSource(
          opener,
          () -> login(config),
          new Setup(config.getCatalog(), config.getSchema(), config.getConnectionInitSql()));
    }

    private static @Nullable DataSource physicalSource(
        HikariConfig config, DataSourceCopier copier) {
      if (config.getDataSource() != null || config.getDataSourceClassName() == null) {
        return config.getDataSource();
      }
      String name = config.getDataSourceClassName();
      Properties properties = config.getDataSourceProperties();
      return copier.create(
          name,
          properties,
          () -> {
            Class<?> type = ClassUtils.resolveClassName(name, null);
            DataSource source = BeanUtils.instantiateClass(type, DataSource.class);
            PropertyElf.setTargetFromProperties(source, properties);
            return source;
          });
    }

    /**
     * Reads the pool's current login. An application can rotate passwords in three ways: with a
     * credentials provider (HikariCP 7), by overriding {@code getCredentials} (HikariCP 6), or by
     * overriding {@code getPassword} (HikariCP 5, or later with the system property below).
     */
    private static Login login(HikariConfig config) {
      Object provider = property(config, "getCredentialsProvider");
      Object credentials =
          provider == null
                  && Boolean.getBoolean(
                      "com.zaxxer.hikari.legacy.supportUserPassDataSourceOverride")
              ? null
              : property(provider == null ? config : provider, "getCredentials");
      return credentials == null
          ? new Login(config.getUsername(), config.getPassword())
          : new Login(
              (String) property(credentials, "getUsername"),
              (String) property(credentials, "getPassword"));
    }
  }

  static final class Tomcat {

    private Tomcat() {}

    static DataSource copy(DataSource pool, DataSourceCopier copier) {
      // Read the pool's configuration, because the pool's own getPassword() hides the password.
      PoolConfiguration config = ((DataSourceProxy) pool).getPoolProperties();
      Opener opener =
          config.getDataSource() instanceof DataSource physical
              ? copier.opener(physical)
              : copier.opener(
                  pool, config.getUrl(), config.getDriverClassName(), config.getDbProperties());
      return new UnpooledDataSource(
          opener,
          () -> new Login(config.getUsername(), config.getPassword()),
          new Setup(config.getDefaultCatalog(), null, config.getInitSQL()));
    }
  }

  static final class Dbcp2 {

    private Dbcp2() {}

    @SuppressWarnings("deprecation") // getPassword has no replacement.
    static DataSource copy(DataSource pool, DataSourceCopier copier) {
      BasicDataSource config = (BasicDataSource) pool;
      // The getter is not public, so it is called by reflection. Fail if it is missing: the
      // properties may enable TLS, and without them the client might connect in plaintext.
      if (!(property(config, "getConnectionProperties") instanceof Properties properties)) {
        throw DataSourceCopier.unknownSettings(pool);
      }
      Object driver = config.getDriver() != null ? config.getDriver() : config.getDriverClassName();
      return new UnpooledDataSource(
          copier.opener(pool, config.getUrl(), driver, properties),
          () -> new Login(config.getUsername(), config.getPassword()),
          new Setup(
              config.getDefaultCatalog(),
              config.getDefaultSchema(),
              List.copyOf(config.getConnectionInitSqls())));
    }
  }

  /**
   * Calls Druid's public getters by reflection, because Spring Boot does not manage its version.
   */
  static final class Druid {

    private Druid() {}

    /** False if a callback supplies the login, or a filter has yet to decrypt or load it. */
    static boolean isReadable(DataSource pool) {
      boolean awaitsFilter =
          !Boolean.TRUE.equals(property(pool, "isInited"))
              && String.valueOf(property(pool, "getFilterClassNames")).contains("ConfigFilter");
      return !awaitsFilter
          && property(pool, "getPasswordCallback") == null
          && property(pool, "getUserCallback") == null;
    }

    static DataSource copy(DataSource pool, DataSourceCopier copier) {
      if (!(property(pool, "getConnectProperties") instanceof Properties properties)
          || !(property(pool, "getConnectionInitSqls") instanceof Collection<?> initSql)) {
        throw DataSourceCopier.unknownSettings(pool);
      }
      Object driver = property(pool, "getDriver");
      return new UnpooledDataSource(
          copier.opener(
              pool,
              (String) property(pool, "getUrl"),
              driver != null ? driver : property(pool, "getDriverClassName"),
              properties),
          () ->
              new Login(
                  (String) property(pool, "getUsername"), (String) property(pool, "getPassword")),
          new Setup(
              (String) property(pool, "getDefaultCatalog"),
              null,
              initSql.stream().map(Object::toString).toList()));
    }
  }
}
