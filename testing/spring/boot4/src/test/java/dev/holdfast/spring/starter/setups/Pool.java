package dev.holdfast.spring.starter.setups;

import com.alibaba.druid.pool.DruidDataSource;
import com.mchange.v2.c3p0.ComboPooledDataSource;
import com.zaxxer.hikari.HikariDataSource;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import java.sql.SQLException;
import java.util.concurrent.Callable;
import javax.sql.DataSource;
import org.apache.commons.dbcp2.BasicDataSource;
import org.springframework.boot.jdbc.DatabaseDriver;

/** Connection pools, with their default settings except for the size. */
enum Pool {
  HIKARI,
  DRUID,
  /** Druid with its statistics, SQL firewall and logging filters. */
  DRUID_FILTERS,
  TOMCAT,
  DBCP2,
  C3P0,
  AGROAL;

  private static final int SIZE = 3;

  /** An open pool, and how to count the connections that it has lent. */
  record Open(DataSource source, Callable<Number> borrowed, AutoCloseable closer) {}

  boolean isCopiedByTheSqlStore() {
    return this != C3P0 && this != AGROAL;
  }

  Open open(String url) {
    try {
      return switch (this) {
        case HIKARI -> hikari(url);
        case DRUID -> druid(url, "");
        case DRUID_FILTERS -> druid(url, "stat,wall,slf4j");
        case TOMCAT -> tomcat(url);
        case DBCP2 -> dbcp2(url);
        case C3P0 -> c3p0(url);
        case AGROAL -> agroal(url);
      };
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }

  private static Open hikari(String url) {
    var pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMinimumIdle(0);
    pool.setMaximumPoolSize(SIZE);
    return new Open(
        pool, () -> pool.isRunning() ? pool.getHikariPoolMXBean().getActiveConnections() : 0, pool);
  }

  private static Open druid(String url, String filters) throws SQLException {
    var pool = new DruidDataSource();
    pool.setUrl(url);
    pool.setMaxActive(SIZE);
    pool.setValidationQuery("SELECT 1");
    pool.setFilters(filters);
    return new Open(pool, pool::getActiveCount, pool);
  }

  private static Open tomcat(String url) {
    var pool = new org.apache.tomcat.jdbc.pool.DataSource();
    pool.setUrl(url);
    pool.setDriverClassName(DatabaseDriver.fromJdbcUrl(url).getDriverClassName());
    pool.setInitialSize(0);
    pool.setMinIdle(0);
    pool.setMaxIdle(SIZE);
    pool.setMaxActive(SIZE);
    return new Open(pool, pool::getActive, pool::close);
  }

  private static Open dbcp2(String url) {
    var pool = new BasicDataSource();
    pool.setUrl(url);
    pool.setMaxTotal(SIZE);
    return new Open(pool, pool::getNumActive, pool);
  }

  private static Open c3p0(String url) {
    var pool = new ComboPooledDataSource();
    pool.setJdbcUrl(url);
    pool.setMaxPoolSize(SIZE);
    return new Open(pool, pool::getNumBusyConnectionsAllUsers, pool);
  }

  private static Open agroal(String url) throws SQLException {
    var settings = new AgroalDataSourceConfigurationSupplier().metricsEnabled();
    settings
        .connectionPoolConfiguration()
        .maxSize(SIZE)
        .connectionFactoryConfiguration()
        .jdbcUrl(url);
    AgroalDataSource pool = AgroalDataSource.from(settings);
    return new Open(pool, () -> pool.getMetrics().activeCount(), pool);
  }
}
