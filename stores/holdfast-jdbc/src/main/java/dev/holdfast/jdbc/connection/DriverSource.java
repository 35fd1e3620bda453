package dev.holdfast.jdbc.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.Credentials;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.jdbc.table.UnusableDatabaseException;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections with the application's JDBC driver. The login and options are passed as
 * properties, so the URL that a driver may print has no secret.
 */
public final class DriverSource implements ConnectionSource {

  private final Driver driver;

  /** One per host, except for PostgreSQL, whose driver finds the primary by itself. */
  private final List<String> urls;

  private final Map<String, String> properties = new LinkedHashMap<>();

  /** The mode to try first, before continuing without TLS if the server has none; or null. */
  private final @Nullable TlsMode preferredTls;

  /**
   * Finds the driver. MariaDB's and MySQL's drivers can replace each other.
   *
   * @throws IllegalArgumentException if there is none on the class path, or an option is invalid
   */
  public DriverSource(JdbcOptions options, String clientName) {
    List<Vendor> vendors =
        options.isPostgres()
            ? List.of(Vendor.POSTGRESQL)
            : options.isMysql()
                ? List.of(Vendor.MYSQL, Vendor.MARIADB)
                : List.of(Vendor.MARIADB, Vendor.MYSQL);
    Vendor vendor =
        vendors.stream()
            .filter(each -> each.load().isPresent())
            .findFirst()
            .orElseThrow(
                () ->
                    new IllegalArgumentException(
                        "%s needs a JDBC driver; add the dependency %s"
                            .formatted(options.description(), vendors.get(0).artifact())));
    driver = vendor.load().orElseThrow();
    String scheme = "jdbc:" + vendor.name().toLowerCase(Locale.ROOT) + "://";
    // MariaDB's driver does not decode the database name.
    String database =
        vendor == Vendor.MARIADB
            ? options.database()
            : URLEncoder.encode(options.database(), UTF_8).replace("+", "%20");
    urls =
        vendor == Vendor.POSTGRESQL
            ? List.of(scheme + options.hosts() + "/" + database)
            : options.endpoints().stream().map(host -> scheme + host + "/" + database).toList();
    setDefaults(vendor, options, clientName);
    DriverOptions given = new DriverOptions(options, vendor, driver, urls.get(0));
    properties.putAll(given.properties());
    if (!options.user().isEmpty()) {
      properties.put("user", options.user());
    }
    options.password().ifPresent(password -> properties.put("password", password));
    if (vendor == Vendor.MARIADB) {
      // This driver always gets a mode, because its default depends on its version.
      TlsMode mode = given.tlsMode().orElse(options.isMysql() ? TlsMode.PREFER : TlsMode.DISABLE);
      properties.putAll(mode.property(vendor));
      if (given.verifiesIfOffered()) {
        // Released versions leave this to the driver, and their connections must stay verified.
        preferredTls = TlsMode.VERIFY_FULL;
      } else {
        preferredTls = mode == TlsMode.PREFER || mode == TlsMode.ALLOW ? TlsMode.REQUIRE : null;
      }
    } else {
      given.tlsMode().ifPresent(mode -> properties.putAll(mode.property(vendor)));
      preferredTls = null;
    }
  }

  private void setDefaults(Vendor vendor, JdbcOptions options, String clientName) {
    long millis = options.connectTimeout().toMillis();
    // Each host gets a share of the timeout, so that an unresponsive one leaves time for the next.
    long millisPerHost = Math.max(1, millis / options.endpoints().size());
    properties.put("tcpKeepAlive", "true");
    if (vendor == Vendor.POSTGRESQL) {
      String secondsPerHost = Long.toString((millisPerHost + 999) / 1000);
      properties.put("connectTimeout", secondsPerHost);
      properties.put("socketTimeout", secondsPerHost);
      properties.put("ApplicationName", "Holdfast " + clientName);
      if (options.endpoints().size() > 1) {
        properties.put("targetServerType", "primary");
      }
    } else {
      properties.put("connectTimeout", Long.toString(millisPerHost));
      properties.put("socketTimeout", Long.toString(millis));
    }
  }

  @Override
  public Connection open(@Nullable Credentials credentials) throws SQLException {
    Properties all = new Properties();
    all.putAll(properties);
    if (credentials != null) {
      if (!credentials.username().isEmpty()) {
        all.setProperty("user", credentials.username());
      }
      all.setProperty("password", credentials.password());
    }
    ListenerSocketFactory.addTo(all, driver, urls.get(0));
    SQLException failure = null;
    for (String url : urls) {
      try {
        Connection connection = connectPreferringTls(url, all);
        return urls.size() == 1 ? connection : requirePrimary(connection);
      } catch (SQLException error) {
        // A refused login is a more useful error than a replica or an unreachable host.
        failure =
            failure != null && String.valueOf(failure.getSQLState()).startsWith("28")
                ? failure
                : error;
      }
    }
    throw Objects.requireNonNull(failure);
  }

  private static Connection requirePrimary(Connection connection) throws SQLException {
    try {
      new Schema(new Tables(new Sql(connection), Dialect.MYSQL, TableNames.DEFAULT))
          .verifyPrimary();
      return connection;
    } catch (SQLException error) {
      try (connection) {
        throw error;
      }
    }
  }

  private Connection connectPreferringTls(String url, Properties all) throws SQLException {
    if (preferredTls != null) {
      Properties withTls = new Properties();
      withTls.putAll(all);
      withTls.putAll(preferredTls.property(Vendor.MARIADB));
      try {
        return connect(url, withTls);
      } catch (SQLException error) {
        if (!String.valueOf(error.getMessage()).contains("ssl not enabled in the server")) {
          throw error;
        }
      }
    }
    return connect(url, all);
  }

  private Connection connect(String url, Properties all) throws SQLException {
    Connection connection;
    try {
      connection = driver.connect(url, all);
    } catch (SQLException error) {
      throw withAdvice(error);
    }
    if (connection == null) {
      throw new UnusableDatabaseException("the JDBC driver rejects the address; check its options");
    }
    return connection;
  }

  /**
   * Marks two configuration errors as permanent, because the SQLStates from MariaDB's driver do
   * not.
   */
  private static SQLException withAdvice(SQLException error) {
    String message = String.valueOf(error.getMessage());
    if (message.contains("RSA public key is not available")) {
      return new UnusableDatabaseException(
          "its login method needs TLS; enable TLS, or add allowPublicKeyRetrieval=true on a trusted network");
    }
    return message.startsWith("error parsing url") ? new UnusableDatabaseException(message) : error;
  }
}
