package dev.holdfast.verification.load;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;
import dev.holdfast.verification.chaos.LockDatabase;
import dev.holdfast.verification.chaos.ProxyNetwork;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One database server: PostgreSQL, optionally behind PgBouncer, or MariaDB. */
final class SqlDeployment implements Deployment {

  /**
   * The store's periodic cleanup deletes rows that have been unused for ten minutes. An unused row
   * that exceeds this age is a leak.
   */
  private static final Duration UNUSED_AGE_MAX = Duration.ofMinutes(20);

  /** Matches a row that is empty, or whose holders and waiters all belong to ended sessions. */
  private static final String UNUSED =
      "(length(state) = 0 OR (POSITION(' session=' IN state) > 0"
          + " AND NOT EXISTS (SELECT 1 FROM holdfast_session WHERE POSITION(id IN state) > 0)))";

  /** Counts the statements that succeeded and those that failed. */
  private static final String POSTGRES_STATEMENTS =
      "SELECT (SELECT coalesce(sum(calls), 0) FROM pg_stat_statements)"
          + " + (SELECT sum(xact_rollback) FROM pg_stat_database)";

  private static final String MARIADB_STATEMENTS =
      "SELECT everyone.variable_value - own.variable_value"
          + " FROM information_schema.global_status everyone"
          + " JOIN information_schema.session_status own USING (variable_name)"
          + " WHERE variable_name = 'QUESTIONS'";

  private final LockDatabase database;
  private final @Nullable PgBouncer pooler;
  private final int port;

  private SqlDeployment(LockDatabase database, @Nullable PgBouncer pooler) {
    this.database = database;
    this.pooler = pooler;
    this.port = pooler == null ? database.server().port() : pooler.port();
  }

  static Deployment postgres() {
    return new SqlDeployment(startPostgres(), null);
  }

  static Deployment postgresBehindPgBouncer() {
    LockDatabase database = startPostgres();
    return new SqlDeployment(database, PgBouncer.inFrontOf(database.server()));
  }

  static Deployment mariadb() {
    return new SqlDeployment(new LockDatabase(DatabaseServer.start(DatabaseProgram.MARIADB)), null);
  }

  private static LockDatabase startPostgres() {
    LockDatabase database =
        new LockDatabase(
            DatabaseServer.startWith(
                DatabaseProgram.POSTGRESQL, "--shared_preload_libraries=pg_stat_statements"));
    database.execute("CREATE EXTENSION pg_stat_statements");
    database.execute("SET pg_stat_statements.track = 'none'");
    return database;
  }

  @Override
  public String uri() {
    return database.uri(port);
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofBytes(Stream.of(port));
  }

  /** Excludes the statements that this class sends. */
  @Override
  public long commands() {
    return database
        .numbers(database.isPostgres() ? POSTGRES_STATEMENTS : MARIADB_STATEMENTS)
        .get(0);
  }

  /**
   * Each row counts as a key. So does each holder or waiter in a row, because it can leak while the
   * row is still in use. A row's {@code version} approximates the time of its last write, in epoch
   * microseconds.
   */
  @Override
  public Keys keys() {
    long oldestMicros = MILLISECONDS.toMicros(Instant.now().minus(UNUSED_AGE_MAX).toEpochMilli());
    String expiring = UNUSED + " AND version > " + oldestMicros;
    List<String> locks = new ArrayList<>();
    for (LockDatabase.Resource resource : database.resources("NOT (" + expiring + ")")) {
      locks.add(resource.name());
      locks.addAll(resource.entries());
    }
    return new Keys(
        database.sessions(),
        locks,
        database.numbers("SELECT count(*) FROM holdfast_resource WHERE " + expiring).get(0));
  }

  @Override
  public void close() {
    if (pooler != null) {
      pooler.close();
    }
    database.close();
  }
}
