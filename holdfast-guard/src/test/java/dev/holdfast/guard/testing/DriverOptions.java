package dev.holdfast.guard.testing;

import dev.holdfast.testing.Depth;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.mariadb.jdbc.Configuration;
import org.springframework.util.ReflectionUtils;

/**
 * Draws URL options from a driver's own list of properties. It takes only booleans, enums and
 * numbers, because free text can name a host, a file or a class.
 */
final class DriverOptions {

  private static final Pattern EXCLUDED =
      Pattern.compile(
          String.join(
              "|",
              // These choose the server, or let the driver look for other hosts and files.
              "port$|dnsSrv|targetServerType|redirect|proxy|infile|store$",
              // These need other credentials or libraries.
              "ssl|fips|certificate|gss|sspi|spnego|jaas|auth|channelBinding|classLoader|openTelemetry",
              // These leave no room for a handshake or a statement, or forbid writes.
              "packet|buffer|tcp[a-z]*(buf|idle|count|interval|class)|columns$|^readOnly$",
              // These only flood the log.
              "profileSQL|traceProtocol|testcaseScript|usageAdvisor|slowQuer|perfMetrics",
              // With a small value, MariaDB's driver fails while it describes any error.
              "maxQuerySizeToLog",
              // At SERIALIZABLE, a program's writes wait for its own cursor. Traits set the level.
              "transactionIsolation",
              // The driver itself would write to the replica, or keep a pool beyond the test.
              "createDatabase|^pool$"),
          Pattern.CASE_INSENSITIVE);

  private DriverOptions() {}

  /** Returns a third of the options, each with a value that is not its default. */
  static Map<String, String> draw(Database database, SplittableRandom random) {
    Map<String, String> drawn = new TreeMap<>();
    long salt = random.nextLong();
    choices(database)
        .forEach((name, values) -> {
          // A new version's further options do not change the draws of the others.
          SplittableRandom own = new SplittableRandom(salt + name.hashCode());
          if (own.nextInt(3) == 0) {
            drawn.put(name, values.get(own.nextInt(values.size())));
          }
        });
    if (!Depth.isSearch()) {
      // Nagle's algorithm only delays packets, and makes a case several times slower.
      drawn.remove("tcpNoDelay");
    }
    return drawn;
  }

  private static Map<String, List<String>> choices(Database database) {
    // Listing the properties opens no connection.
    String url = "jdbc:" + database.name().toLowerCase(Locale.ROOT) + "://127.0.0.1/unused";
    Map<String, List<String>> choices = new TreeMap<>();
    try {
      for (var property : DriverManager.getDriver(url).getPropertyInfo(url, new Properties())) {
        List<String> values =
            values(database, property).filter(it -> !it.equalsIgnoreCase(property.value)).toList();
        if (!values.isEmpty() && !EXCLUDED.matcher(property.name).find()) {
          choices.put(property.name, values);
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
    return choices;
  }

  private static Stream<String> values(Database database, DriverPropertyInfo property) {
    if (property.choices != null) {
      // MySQL's booleans have four spellings. If pgjdbc caches plain statements, its cursors fail
      // or repeat rows beside other queries, also without fencing.
      return Stream.of(property.choices)
          .filter(it -> !it.matches("YES|NO|extendedCacheEverything"));
    }
    // MariaDB's list has no choices, and some of its booleans have no default.
    Class<?> type =
        database == Database.MARIADB
            ? ReflectionUtils.findField(Configuration.class, property.name).getType()
            : String.class;
    String initial = String.valueOf(property.value);
    if (type.isEnum()) {
      // The URL has other names for one enum's constants.
      return property.name.equals("useCatalogTerm")
          ? Stream.of("SCHEMA")
          : Stream.of(type.getEnumConstants()).map(Object::toString);
    } else if (type == Boolean.class || initial.matches("true|false")) {
      return Stream.of("true", "false");
    } else if (!initial.matches("-?\\d+")) {
      return Stream.empty();
    } else if (property.name.matches("(?i).*(timeout|time$|lifetime|operations|iterations).*")) {
      // Set, but never reached.
      return Stream.of("100000");
    }
    // A negative threshold makes pgjdbc use its binary protocol at once. Some of MySQL's numbers
    // must be positive.
    return property.name.equals("prepareThreshold")
        ? Stream.of("-1", "0", "1")
        : Stream.of(database == Database.MYSQL ? "2" : "0", "1", "100");
  }
}
