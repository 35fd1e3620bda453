package dev.holdfast.jdbc.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.Credentials;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.TableNames;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.jdbc.table.UnusableDatabaseException;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.store.support.HostNames;
import java.net.InetAddress;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections with the application's JDBC driver. The login and options are passed as
 * properties, so the URL that a driver may print has no secret.
 */
public final class DriverSource implements ConnectionSource {

  private final Driver driver;

  private final Vendor vendor;
  private final String database;

  /** The hosts of each URL: only one, except for PostgreSQL, whose driver finds the primary. */
  private final List<List<Endpoint>> routes;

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
    vendor =
        vendors.stream()
            .filter(each -> each.load().isPresent())
            .findFirst()
            .orElseThrow(() ->
                new IllegalArgumentException(
                    "%s needs a JDBC driver; add the dependency %s"
                        .formatted(options.description(), vendors.get(0).artifact())));
    driver = vendor.load().orElseThrow();
    // MariaDB's driver does not decode the database name.
    database =
        vendor == Vendor.MARIADB
            ? options.database()
            : URLEncoder.encode(options.database(), UTF_8).replace("+", "%20");
    routes =
        vendor == Vendor.POSTGRESQL
            ? List.of(options.endpoints())
            : options.endpoints().stream().map(List::of).toList();
    setDefaults(options, clientName);
    DriverOptions given = new DriverOptions(options, vendor, driver, url(routes.get(0)));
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

  private void setDefaults(JdbcOptions options, String clientName) {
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
    ListenerSocketFactory.addTo(all, driver, url(routes.get(0)));
    SQLException failure = null;
    for (List<Endpoint> route : routes) {
      try {
        Connection connection = connectPreferringTls(route, all);
        return routes.size() == 1 ? connection : requirePrimary(connection);
      } catch (SQLException error) {
        // A refused login is a more useful error than a replica or an unreachable host.
        failure = failure != null && DatabaseFailure.isRefusedLogin(failure) ? failure : error;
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

  private Connection connectPreferringTls(List<Endpoint> route, Properties all)
      throws SQLException {
    if (preferredTls != null) {
      Properties withTls = new Properties();
      withTls.putAll(all);
      withTls.putAll(preferredTls.property(Vendor.MARIADB));
      try {
        return connect(route, withTls);
      } catch (SQLException error) {
        if (!String.valueOf(error.getMessage()).contains("ssl not enabled in the server")) {
          throw error;
        }
      }
    }
    return connect(route, all);
  }

  private String url(List<Endpoint> route) {
    String hosts = route.stream().map(Endpoint::toString).collect(Collectors.joining(","));
    // Only MySQL's driver decodes the zone of an IPv6 address.
    return "jdbc:%s://%s/%s"
        .formatted(
            vendor.name().toLowerCase(Locale.ROOT),
            vendor == Vendor.MYSQL ? hosts.replace("%", "%25") : hosts,
            database);
  }

  /**
   * MariaDB's driver fails any TLS handshake with a name such as {@code shop_db_1}, although
   * MySQL's does not. So it gets the IP address, in the modes that do not verify the name.
   */
  private List<Endpoint> withUsableName(List<Endpoint> route, Properties all) throws SQLException {
    Endpoint server = route.get(0);
    if (vendor != Vendor.MARIADB
        || !all.getProperty("sslMode", "").matches("trust|verify-ca")
        || !HostNames.isRejectedByTls(server.host())) {
      return route;
    }
    try {
      return List.of(
          new Endpoint(InetAddress.getByName(server.host()).getHostAddress(), server.port()));
    } catch (UnknownHostException unknown) {
      throw new SQLException(unknown.getMessage(), "08000", unknown);
    }
  }

  private Connection connect(List<Endpoint> route, Properties all) throws SQLException {
    Connection connection;
    try {
      connection = driver.connect(url(withUsableName(route, all)), all);
    } catch (SQLException error) {
      throw withAdvice(error);
    }
    if (connection == null) {
      throw new UnusableDatabaseException("the JDBC driver rejects the address; check its options");
    }
    return connection;
  }

  /**
   * Marks a configuration error as permanent, because the SQLState from MariaDB's driver does not.
   */
  private static SQLException withAdvice(SQLException error) {
    String message = String.valueOf(error.getMessage());
    return message.startsWith("error parsing url") ? new UnusableDatabaseException(message) : error;
  }
}
