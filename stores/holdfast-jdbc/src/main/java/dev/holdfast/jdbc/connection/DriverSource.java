package dev.holdfast.jdbc.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.Credentials;
import dev.holdfast.jdbc.table.UnusableDatabaseException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.URLEncoder;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Opens connections with the application's JDBC driver. The login and options are passed as
 * properties, so the URL that a driver may print has no secret.
 */
public final class DriverSource implements ConnectionSource {

  private static final Logger LOGGER = System.getLogger(DriverSource.class.getName());

  private enum Vendor {
    POSTGRESQL("org.postgresql.Driver", "org.postgresql:postgresql"),
    MARIADB("org.mariadb.jdbc.Driver", "org.mariadb.jdbc:mariadb-java-client"),
    MYSQL("com.mysql.cj.jdbc.Driver", "com.mysql:mysql-connector-j");

    private final String className;
    private final String artifact;

    Vendor(String className, String artifact) {
      this.className = className;
      this.artifact = artifact;
    }

    /** Loads the class by name, because a merged jar keeps only one driver's service file. */
    Optional<Driver> load() {
      try {
        Class<?> type = Class.forName(className, true, DriverSource.class.getClassLoader());
        return Optional.of(type.asSubclass(Driver.class).getConstructor().newInstance());
      } catch (ReflectiveOperationException absent) {
        return Optional.empty();
      }
    }
  }

  private final Driver driver;
  private final String url;
  private final Map<String, String> properties = new LinkedHashMap<>();

  /** Whether to try TLS first and continue without it, as MySQL's own driver does by default. */
  private final boolean prefersTls;

  /**
   * Finds the driver. MariaDB's and MySQL's drivers can replace each other.
   *
   * @throws IllegalArgumentException if there is none on the class path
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
                            .formatted(options.description(), vendors.get(0).artifact)));
    driver = vendor.load().orElseThrow();
    String database = URLEncoder.encode(options.database(), UTF_8).replace("+", "%20");
    boolean severalHosts = options.endpoints().size() > 1;
    // Without "sequential", MariaDB's driver would choose among the hosts at random.
    url =
        ("jdbc:" + vendor.name().toLowerCase(Locale.ROOT))
            + (vendor == Vendor.MARIADB && severalHosts ? ":sequential://" : "://")
            + (options.hosts() + "/" + (vendor == Vendor.MARIADB ? options.database() : database));
    setDefaults(vendor, options, clientName);
    properties.putAll(options.driverOptions());
    prefersTls =
        options.isMysql()
            && vendor == Vendor.MARIADB
            && !properties.containsKey("useSSL")
            && properties.getOrDefault("sslMode", "PREFERRED").equalsIgnoreCase("PREFERRED");
    if (prefersTls) {
      properties.remove("sslMode");
    }
    warnOfUnknownOptions(options.driverOptions().keySet());
  }

  private void setDefaults(Vendor vendor, JdbcOptions options, String clientName) {
    long millis = options.connectTimeout().toMillis();
    // Each host gets a share, so that an unresponsive one does not hide the next.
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

  /** Not an error, because drivers also accept aliases and the options of plugins. */
  private void warnOfUnknownOptions(Set<String> names) {
    Set<String> known = new TreeSet<>(String.CASE_INSENSITIVE_ORDER);
    known.addAll(List.of("user", "password", "useSSL", "serverTimezone", "useUnicode"));
    try {
      Arrays.stream(driver.getPropertyInfo(url, new Properties())).forEach(p -> known.add(p.name));
    } catch (SQLException unavailable) {
      return;
    }
    boolean afterPassword = false;
    for (String name : names) {
      if (!known.contains(name)) {
        LOGGER.log(
            Level.WARNING,
            "Neither Holdfast nor the JDBC driver lists the option {0}",
            afterPassword || !name.matches("[\\w.]+")
                ? "after the password (in a password write '&' as %26)"
                : "'" + name + "'");
      }
      afterPassword |= name.toLowerCase(Locale.ROOT).contains("password");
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
    if (prefersTls) {
      Properties withTls = new Properties();
      withTls.putAll(all);
      withTls.setProperty("sslMode", "trust");
      try {
        return connect(withTls);
      } catch (SQLException error) {
        if (!String.valueOf(error.getMessage()).contains("ssl not enabled in the server")) {
          throw error;
        }
      }
    }
    return connect(all);
  }

  private Connection connect(Properties all) throws SQLException {
    Connection connection = driver.connect(url, all);
    if (connection == null) {
      throw new UnusableDatabaseException("the JDBC driver rejects the address; check its options");
    }
    return connection;
  }
}
