package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.replica.Primaries;
import dev.holdfast.sql.RestoreTools;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.SqlRunner;
import java.sql.SQLException;
import java.util.Arrays;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * What worked last time at one address. A hint only selects the statements to try first, and they
 * verify it: one address can lead to several databases or schemas. Thread-safe.
 */
final class DatabaseHints {
  final AtomicBoolean batchesRefused = new AtomicBoolean();
  final RestoreTools restoreTools = new RestoreTools();
  final Primaries.Hints servers = new Primaries.Hints();

  private volatile @Nullable Set<String> tables;
  private volatile boolean endsUnseen;

  /** By the query's text. Each discovery of the tables discards them. */
  private final Map<String, Boolean> answers = new ConcurrentHashMap<>();

  /** The guard and lock tables that were found, if the server was writable. */
  @Nullable Set<String> tables() {
    return tables;
  }

  void foundTables(Set<String> names) {
    tables = Set.copyOf(names);
    answers.clear();
  }

  /**
   * Asks once whether a shortcut is safe. A server or firewall that refuses the query allows none.
   */
  boolean allows(SqlRunner runner, String query, Object... parameters) throws SQLException {
    if (tables == null || batchesRefused.get()) {
      return false;
    }
    Boolean answer = answers.get(query);
    if (answer == null) {
      try {
        answer = Arrays.equals(runner.row(query, parameters), new long[] {1});
      } catch (SQLException error) {
        if (SqlDialect.hasState(error, "08") || runner.dialect().isLockTimeout(error)) {
          throw error;
        }
        answer = false;
      }
      answers.put(query, answer);
    }
    return answer;
  }

  /** Whether a transaction has been ended beneath the proxy. */
  boolean endsUnseen() {
    return endsUnseen;
  }

  void foundUnseenEnd() {
    endsUnseen = true;
  }
}
