package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.guard.file.FileGuard;
import dev.holdfast.guard.jdbc.FencedTable;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.redis.RedisGuard;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * Writes through each kind of fencing-token guard. The guards are final classes, so this interface
 * gives {@link Version} something to proxy. Each method that returns a string writes its token as
 * the content and returns the previous content, or "0".
 */
public interface GuardedWrites {

  /**
   * Loaded by each Holdfast version's class loader, so that the default methods use that version's
   * guards.
   */
  final class Linked implements GuardedWrites {}

  default String file(Path file, long token) throws IOException {
    FileGuard guard = FileGuard.of(file);
    String previous = guard.read(token).map(bytes -> new String(bytes, UTF_8)).orElse("0");
    guard.write(token, Long.toString(token).getBytes(UTF_8));
    return previous;
  }

  default String jdbc(Connection connection, long token) throws SQLException {
    JdbcGuard guard = JdbcGuard.create();
    connection.setAutoCommit(true);
    guard.createTable(connection);
    connection.setAutoCommit(false);
    long previous = guard.acceptedToken(connection, "report").orElse(0);
    guard.check(connection, "report", token);
    connection.commit();
    return Long.toString(previous);
  }

  default void createTable(Connection connection) throws SQLException {
    JdbcGuard.create().createTable(connection);
  }

  default void check(Connection connection, String resource, long token) throws SQLException {
    JdbcGuard.create().check(connection, resource, token);
  }

  default long prune(String url) throws SQLException {
    return JdbcGuard.create().prune(new DriverManagerDataSource(url), Duration.ofDays(7));
  }

  default String fencedRow(Connection connection, long token) throws SQLException {
    try (var statement = connection.createStatement();
        var row = statement.executeQuery("SELECT body FROM report")) {
      row.next();
      String previous = row.getString(1);
      FencedTable.of("report", "id", "fence").update(connection, 1, token, "body = ?", token);
      return previous;
    }
  }

  default String redis(Function<String[], Object> redis, long token) {
    RedisGuard guard =
        RedisGuard.over((script, keys, arguments) -> {
          List<String> words = new ArrayList<>(List.of("EVAL", script, "" + keys.size()));
          words.addAll(keys);
          words.addAll(arguments);
          return (List<?>) redis.apply(words.toArray(String[]::new));
        });
    String previous = guard.get("report", token).orElse("0");
    guard.set("report", token, Long.toString(token));
    return previous;
  }
}
