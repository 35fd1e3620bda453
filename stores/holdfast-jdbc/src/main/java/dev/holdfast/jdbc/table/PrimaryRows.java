package dev.holdfast.jdbc.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * The rows of the session table that name the primary, and the pause after a promotion. Their ids
 * are random, so that they collide neither with each other nor with the rows of a dump.
 */
public final class PrimaryRows {

  private static final long UNKNOWN = -1;
  private static final String PRIMARY = "primary:";
  private static final String PAUSE = "pause:";

  /** Added to a lineage, so that no release deletes its row as an expired session. */
  private static final long NEVER = 1L << 62;

  private static final String TIMELINE =
      "CASE WHEN NOT pg_is_in_recovery() THEN ('x' || substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8))::bit(32)::bigint END";

  /** MariaDB, which has no UUID, ignores the comment. Some images choose a new id at each start. */
  private static final String UUID_OR_ID =
      "COALESCE(/*!80000 CRC32(@@global.server_uuid), */ @@global.server_id)";

  /**
   * What one statement has read. Times are microseconds on the server's clock.
   *
   * @param server the server's number, which other statements report and check
   * @param lineage a number that a promotion changes, but a restart does not
   * @param lineages the stored ones, by the ids of their rows
   * @param pauseEnd the end of the latest pause; 0 for none
   */
  public record Reading(
      long server, long lineage, long clock, Map<String, Long> lineages, long pauseEnd) {

    /** Whether the server reveals a promotion to this user. */
    public boolean hasLineage() {
      return lineage != UNKNOWN;
    }
  }

  private record Result(long server, long lineage, long clock, String id, long expires) {}

  private final Tables tables;

  PrimaryRows(Tables tables) {
    this.tables = tables;
  }

  public Reading read() throws SQLException {
    if (tables.dialect() == Dialect.MYSQL) {
      return read(UUID_OR_ID);
    }
    try {
      return read(TIMELINE);
    } catch (SQLException error) {
      // Aurora has no WAL files, and loses no commit in a failover.
      if (!List.of("0A000", "42501", "42883", "55000", "XX000")
          .contains(String.valueOf(error.getSQLState()))) {
        throw error;
      }
      return read(Long.toString(UNKNOWN));
    }
  }

  private Reading read(String lineage) throws SQLException {
    Dialect dialect = tables.dialect();
    List<Result> results =
        tables
            .sql()
            .query(
                "SELECT %s, %s, %s, %s, id, expires FROM (SELECT 1) one LEFT JOIN %s ON id > ?"
                    .formatted(
                        dialect.isReplica,
                        dialect.serverNumber,
                        lineage,
                        dialect.clock,
                        tables.names().session()),
                PrimaryRows::toResult,
                // Sessions begin with a hexadecimal digit.
                SessionTable.bytes("p"));
    Map<String, Long> lineages = new HashMap<>();
    long pauseEnd = 0;
    for (Result row : results) {
      if (row.id().startsWith(PRIMARY) && row.expires() >= NEVER) {
        lineages.put(row.id(), row.expires() - NEVER);
      } else if (row.id().startsWith(PAUSE)) {
        pauseEnd = Math.max(pauseEnd, row.expires());
      }
    }
    Result any = results.get(0);
    return new Reading(any.server(), any.lineage(), any.clock(), lineages, pauseEnd);
  }

  private static Result toResult(ResultSet row) throws SQLException {
    if (row.getLong(1) != 0) {
      throw UnusableDatabaseException.replica();
    }
    byte[] id = row.getBytes(5);
    return new Result(
        row.getLong(2),
        row.getLong(3),
        row.getLong(4),
        id == null ? "" : new String(id, UTF_8),
        row.getLong(6));
  }

  /** The row's id begins with the time, so that later records sort last. */
  public void insertLineage(long lineage, long clock) throws SQLException {
    tables.sessions().insert(newId(PRIMARY + clock + ":"), "?", NEVER + lineage);
  }

  /** The row expires when the pause ends, and is then deleted like a session. */
  public void insertPause(Duration duration) throws SQLException {
    tables.sessions().insert(newId(PAUSE), duration);
  }

  /** Has no hyphen, which marks a session. */
  private static String newId(String prefix) {
    return prefix + UUID.randomUUID().toString().replace("-", "");
  }
}
