package dev.holdfast.guard.fence.lease;

import dev.holdfast.guard.fence.protocol.SystemClock;
import dev.holdfast.guard.fence.statement.SqlKind;
import dev.holdfast.guard.fence.statement.SqlScript;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.sql.Trait;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The statements of a connection's open transaction. Most transactions never meet a lock, so they
 * are classified only on demand. Like the connection, it is used by one thread at a time.
 */
final class StatementLog {
  private record Entry(String sql, long nanos) {}

  private static final int MAX_ENTRIES = 32;

  private static final Pattern PLAIN_WRITE =
      Pattern.compile("(?i)\\s*+(?:insert|update|delete|replace|merge)\\b");
  private static final Pattern READ_COMMITTED =
      Pattern.compile("(?i)\\s*+set\\s++transaction\\s++isolation\\s++level\\s++read\\b");
  private static final Pattern SHARE_LOCK = Pattern.compile("(?i)\\b(?:for|in)\\s++share\\b");
  private static final Pattern FROM_TABLE = Pattern.compile("(?i)\\bfrom\\b(?!\\s*+dual\\b)");
  private static final Pattern SESSION_FUNCTION =
      Pattern.compile(
          "(?i)\\b(?:last_insert_id|nextval|lastval|currval|uuid\\w*|row_count|found_rows|database"
              + "|connection_id|version|current_\\w+|unix_timestamp|utc_\\w+|sysdate)\\s*+\\(");
  private static final Pattern SAVEPOINT =
      Pattern.compile("(?i)\\s*+(?:savepoint|release|rollback)\\b");

  private final Deque<Entry> recent = new ArrayDeque<>(4);

  // These summarize the statements that no longer fit.
  private boolean hasOlderQuery;
  private boolean readsCommitted;
  private @Nullable Entry olderWrite;

  @SuppressWarnings("ReferenceEquality") // A repeated prepared statement has the same string.
  void add(String sql) {
    if (!recent.isEmpty() && recent.getLast().sql == sql) {
      recent.removeLast();
    } else if (recent.size() == MAX_ENTRIES) {
      Entry oldest = recent.removeFirst();
      if (oldest.sql.isEmpty() || PLAIN_WRITE.matcher(oldest.sql).lookingAt()) {
        olderWrite = oldest;
      } else {
        hasOlderQuery = true;
        readsCommitted |= READ_COMMITTED.matcher(oldest.sql).lookingAt();
      }
    }
    recent.addLast(new Entry(sql, SystemClock.INSTANCE.nanos()));
  }

  void clear() {
    recent.clear();
    hasOlderQuery = false;
    readsCommitted = false;
    olderWrite = null;
  }

  /** Whether the transaction has a snapshot, if it is at the session's REPEATABLE READ. */
  boolean mayHaveSnapshot(SqlDialect dialect) {
    boolean lazily = dialect.has(Trait.LOCKS_IGNORE_SNAPSHOT);
    boolean found = hasOlderQuery || (olderWrite != null && !lazily);
    boolean overridden = readsCommitted;
    for (Entry entry : recent) {
      SqlKind kind = kindOf(entry.sql, dialect);
      overridden |= READ_COMMITTED.matcher(entry.sql).lookingAt();
      if (kind == SqlKind.COMMIT || (kind == SqlKind.DDL && kind.mayCommit(dialect))) {
        found = false;
      } else {
        found |=
            lazily ? readsSnapshot(kind, entry.sql) : !kind.isSetting() && kind != SqlKind.BEGIN;
      }
    }
    return found && !overridden;
  }

  /** Whether the statement may return rows without locking them. InnoDB's writes lock theirs. */
  static boolean readsSnapshot(SqlKind kind, String sql) {
    if (kind == SqlKind.READ || kind == SqlKind.FUNCTION_CALL) {
      return (FROM_TABLE.matcher(sql).find() || isRoutineCall(kind, sql))
          && !SHARE_LOCK.matcher(sql).find();
    }
    return kind == SqlKind.IMPLICIT_COMMIT || kind == SqlKind.UNKNOWN;
  }

  /** Whether it is a write, or a query whose only purpose is to call a routine. */
  static boolean isMeantToWrite(SqlKind kind, String sql) {
    return kind.writes()
        ? !SAVEPOINT.matcher(sql).lookingAt() && kind != SqlKind.BEGIN && kind != SqlKind.COMMIT
        : isRoutineCall(kind, sql);
  }

  private static boolean isRoutineCall(SqlKind kind, String sql) {
    return kind == SqlKind.FUNCTION_CALL
        && !FROM_TABLE.matcher(sql).find()
        && !SESSION_FUNCTION.matcher(sql).find();
  }

  /** Whether it is known that no statement has controlled the transaction or called a procedure. */
  boolean isPlain(SqlDialect dialect) {
    return !hasOlderQuery
        && olderWrite == null
        && recent.stream()
            .allMatch(
                it -> !it.sql.isEmpty() && kindOf(it.sql, dialect).compareTo(SqlKind.WRITE) <= 0);
  }

  boolean hasRunSince(long nanos) {
    return !recent.isEmpty() && recent.getLast().nanos - nanos > 0;
  }

  boolean hasWrittenSince(long nanos, SqlDialect dialect) {
    return (olderWrite != null && olderWrite.nanos - nanos > 0)
        || recent.stream()
            .anyMatch(
                it -> it.nanos - nanos > 0 && isMeantToWrite(kindOf(it.sql, dialect), it.sql));
  }

  /** A statement's own batch and the update of a result set have no text. */
  private static SqlKind kindOf(String sql, SqlDialect dialect) {
    return sql.isEmpty() ? SqlKind.WRITE : new SqlScript(dialect).add(sql).kind();
  }
}
