package dev.holdfast.spring.boot.sql;

import dev.holdfast.jdbc.connection.ListenerSocketFactory;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.sql.UnpooledDataSource.Login;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Properties;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.BeanUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Connects with the application's driver, URL and driver properties, plus a connect timeout. The
 * URL may have a password, so messages show only its subprotocols. Immutable.
 */
final class DriverOpener implements UnpooledDataSource.Opener {

  /**
   * Captures the subprotocols and the hosts. There can be several subprotocols, because a driver
   * that wraps another adds its own, as in {@code jdbc:otel:mysql:}.
   */
  private static final Pattern URL_START =
      Pattern.compile("jdbc:([\\w-]+:(?:[\\w-]+:)*)(?://([^/?]*))?");

  private static final List<String> EMBEDDED = List.of("h2", "hsqldb", "derby", "sqlite");

  private final Driver driver;
  private final String url;
  private final Properties properties = new Properties();

  /**
   * Copies the settings.
   *
   * @param driver an instance or a class name; null to find the driver by the URL
   * @throws HoldfastConfigurationException if the database is embedded or has no driver
   */
  DriverOpener(
      String url,
      @Nullable Object driver,
      @Nullable Properties driverProperties,
      Duration connectTimeout,
      String clientName) {
    this.url = url;
    Matcher start = URL_START.matcher(url);
    boolean parsed = start.lookingAt();
    List<String> subprotocols = parsed ? List.of(start.group(1).split(":", -1)) : List.of();
    for (String database : EMBEDDED) {
      if (subprotocols.contains(database)) {
        throw unsupportedDatabase("jdbc:" + database);
      }
    }
    this.driver = driver instanceof Driver given ? given : find(url, (String) driver);
    if (driverProperties != null) {
      driverProperties
          .stringPropertyNames()
          .forEach(name -> properties.put(name, driverProperties.getProperty(name)));
      // Convert values to strings: YAML supplies numbers and booleans, which drivers would ignore.
      driverProperties.forEach((name, value) -> properties.put(name.toString(), value.toString()));
    }
    String hosts = parsed ? start.group(2) : null;
    int hostCount = hosts == null ? 1 : 1 + StringUtils.countOccurrencesOf(hosts, ",");
    // Divide the timeout among the hosts, so that the next is tried if one does not respond.
    long millis = Math.max(1, connectTimeout.toMillis() / hostCount);
    if (subprotocols.contains("postgresql")) {
      long seconds = (millis + 999) / 1000;
      // The AWS wrapper takes milliseconds, and rounds them down to seconds for the driver.
      setTimeouts(subprotocols.contains("aws-wrapper") ? seconds * 1000 : seconds);
      properties.put("ApplicationName", "Holdfast " + clientName);
    } else if (subprotocols.contains("mariadb") || subprotocols.contains("mysql")) {
      setTimeouts(millis);
    }
  }

  /**
   * Sets the connect timeout, and the socket timeout so that the login cannot hang. The SQL store
   * sets its own socket timeout once it is connected.
   */
  private void setTimeouts(long inDriversUnit) {
    properties.put("connectTimeout", Long.toString(inDriversUnit));
    properties.put("socketTimeout", Long.toString(inDriversUnit));
    properties.putIfAbsent("tcpKeepAlive", "true");
  }

  static HoldfastConfigurationException unsupportedDatabase(String database) {
    return new HoldfastConfigurationException(
        "holdfast.store=jdbc needs PostgreSQL, MariaDB or MySQL, but the application's database is "
            + database
            + ".",
        "Set spring.datasource.url to such a database. In tests, add the dependency"
            + " dev.holdfast:holdfast-spring-boot-starter-test, which keeps locks in memory. To run"
            + " a single instance without a lock store, set\n\n"
            + "    holdfast.store=\n    holdfast.url=memory:");
  }

  private static Driver find(String url, @Nullable String className) {
    try {
      return className == null
          ? DriverManager.getDriver(url)
          : BeanUtils.instantiateClass(ClassUtils.forName(className, null), Driver.class);
    } catch (SQLException | ClassNotFoundException absent) {
      throw new HoldfastConfigurationException(
          "holdfast.store=jdbc found no JDBC driver for the URL of the application's DataSource.",
          "Correct spring.datasource.url, or add the database's driver to the dependencies.");
    }
  }

  @Override
  public Connection open(Login login) throws SQLException {
    Properties all = new Properties();
    all.putAll(properties);
    if (login.user() != null) {
      all.put("user", login.user());
    }
    if (login.password() != null) {
      all.put("password", login.password());
    }
    ListenerSocketFactory.addTo(all, driver, url);
    Connection connection = driver.connect(url, all);
    if (connection == null) {
      // 0A000 (feature not supported) marks the failure as permanent, since a retry cannot help.
      throw new SQLException(driver.getClass().getName() + " does not accept the URL", "0A000");
    }
    return connection;
  }
}
