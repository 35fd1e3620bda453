package dev.holdfast.sql;

import static dev.holdfast.sql.Quoting.COMMENT;
import static dev.holdfast.sql.Quoting.ESCAPING;
import static dev.holdfast.sql.Quoting.PLAIN;
import static dev.holdfast.sql.Quoting.WORD_START;

import dev.holdfast.sql.ServerTransaction.Content;
import dev.holdfast.sql.SqlBatch.Step;
import dev.holdfast.sql.SqlTransactions.Status;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** PostgreSQL and its driver, also behind PgBouncer and Pgpool-II. */
public final class PostgresqlDialect extends SqlDialect implements KeptTransactionSql {

  public static final PostgresqlDialect INSTANCE = new PostgresqlDialect();

  private static final @Nullable Class<?> DRIVER =
      SqlTransactions.findClass("org.postgresql.PGConnection");

  private static final String QUOTES =
      "|"
          + WORD_START
          + "(?:e"
          + ESCAPING
          + "|(?<tag>\\$(?!\\d)[\\w\\P{ASCII}]*+\\$).*?(?-i:\\k<tag>))";

  /** It changes with a restart. */
  private static final String IDENTITY =
      "hashtext(concat(extract(epoch FROM pg_postmaster_start_time()), current_database()))";

  private static final String NO_LOCKER = "xmax::text IN ('0', xmin::text)";

  /** A write that was rolled back to a savepoint leaves the transaction's id, but no lock. */
  private static final String HAS_LASTING_WRITE =
      "CASE WHEN txid_current_if_assigned() IS NULL THEN false ELSE EXISTS (SELECT 1 FROM pg_locks"
          + " WHERE pid = pg_backend_pid() AND locktype IN ('relation', 'object')"
          + " AND mode <> 'AccessShareLock') END";

  /** No catalog lists custom settings, so this finds the names that policies and functions read. */
  private static final String SETTINGS =
      """
      SELECT hashtext(concat(current_user,
        (SELECT string_agg(setting, ',' ORDER BY name) FROM pg_settings
          WHERE source = 'session' AND name NOT LIKE 'transaction%'),
        (SELECT string_agg(current_setting(m[1], true), ',' ORDER BY m[1])
          FROM (SELECT concat(qual, with_check) FROM pg_policies
            UNION SELECT prosrc FROM pg_proc WHERE prosrc LIKE '%current_setting%') AS code (body),
          regexp_matches(body, 'current_setting[(].([[:alnum:]_]+[.][[:alnum:]_.]+)', 'g') AS m)))
      """;

  private PostgresqlDialect() {
    super(
        new Fragments(
            "postgresql",
            " FOR UPDATE",
            " FOR SHARE",
            "pg_is_in_recovery()",
            "SELECT CAST(extract(epoch FROM pg_postmaster_start_time()) * 1000000 AS bigint),"
                + " hashtext(concat(current_database(), '.', current_schema()))",
            "SELECT txid_current_if_assigned() IS NOT NULL FOR UPDATE",
            IDENTITY),
        // The other mode has standard_conforming_strings off.
        new Quoting(true, COMMENT, List.of(PLAIN + QUOTES, ESCAPING + QUOTES)),
        Stream.of(
            Trait.END_COMMITS,
            Trait.SCRIPTS_AUTO_COMMIT,
            Trait.LOCAL_SETTINGS,
            Trait.BINDS_WRITE,
            Trait.ERRORS_ABORT,
            Trait.KEEPS_SETUP,
            Trait.UNBOUNDED_LOCK_WAITS,
            Trait.LOCK_ROWS,
            Trait.ROUTED_QUERIES));
  }

  @Override
  public NamedLockSql namedLocks() {
    return NamedLockSql.POSTGRESQL;
  }

  @Override
  public PruningSql pruning() {
    return PruningSql.POSTGRESQL;
  }

  @Override
  public Optional<String> keyRepair(String table, String key, String rank) {
    return Optional.of(
        ("DELETE FROM %1$s a USING %1$s b"
                + " WHERE a.%2$s = b.%2$s AND (a.%3$s, a.ctid) < (b.%3$s, b.ctid);"
                + " ALTER TABLE %1$s ADD PRIMARY KEY (%2$s)")
            .formatted(table, key, rank));
  }

  @Override
  public String tableId(String table) {
    return onPrimary("SELECT to_regclass('" + table + "')::oid::bigint");
  }

  @Override
  String lockRowClause(SqlBatch batch) {
    // A waiter that joins the queue changes the row too, which would fail FOR SHARE above READ
    // COMMITTED. That stronger lock is as safe, and wrappers that parse SQL know it.
    return batch.isPipelined() ? " FOR KEY SHARE OF r" : sql.forShare();
  }

  @Override
  public void findTable(SqlBatch batch, String table, Runnable ifFound) {
    batch.ifTrue(onPrimary("SELECT to_regclass(?) IS NOT NULL"), ifFound, table);
  }

  @Override
  public boolean findNewTable(SqlBatch batch, String table, Runnable ifFound) {
    findTable(batch, table, ifFound);
    return true;
  }

  @Override
  public boolean awaitsRestore(SqlRunner runner, RestoreTools tools, boolean dropped)
      throws SQLException {
    return tools.creatingTables(runner.connection(), dropped).isPresent();
  }

  @Override
  public ServerTransaction findTransaction(SqlRunner runner, boolean anyIsWork)
      throws SQLException {
    Status status = status(runner.connection());
    if (status == Status.IDLE || (anyIsWork && status == Status.IN_TRANSACTION)) {
      return ServerTransaction.of(status == Status.IDLE ? Content.NOTHING : Content.WORK);
    }
    String query =
        "SELECT %s, %s, current_setting('transaction_isolation') NOT LIKE 'read %%',"
            + " CAST(extract(epoch FROM statement_timestamp() - now()) * 1000000000 AS bigint)";
    try {
      long[] row =
          runner.row(
              onPrimary(query.formatted(HAS_LASTING_WRITE, hasMark(TransactionMark.FENCED_CALL))));
      return new ServerTransaction(
          row[0] != 0 ? Content.WORK : Content.SETUP, row[1] != 0, row[2] != 0, row[3]);
    } catch (SQLException error) {
      if (isAborted(error)) {
        return ServerTransaction.of(Content.WORK);
      }
      throw error;
    }
  }

  /** Takes no round trip: every response of the server ends with the transaction's status. */
  static Status status(Connection connection) throws SQLException {
    Connection driver = INSTANCE.driverThatEnds(connection);
    if (driver == null) {
      return Status.UNKNOWN;
    }
    try {
      // JDBC forbids this during a transaction. Pools skip the call if the value is unchanged.
      driver.setReadOnly(driver.isReadOnly());
      return Status.IDLE;
    } catch (SQLException error) {
      if (hasState(error, "25001")) {
        return Status.IN_TRANSACTION;
      }
      throw error;
    }
  }

  /** The process id that the driver was greeted with; null if the driver is out of reach. */
  static @Nullable Object backendPid(Connection connection) throws SQLException {
    return SqlTransactions.askDriver(connection, DRIVER, "getBackendPID");
  }

  /** Sets a fenced call's mark. Pgpool-II stops balancing a transaction at its first SET. */
  @Override
  public void prepareTransaction(SqlBatch batch) {
    // Unlike a query, this takes no snapshot before SET TRANSACTION or LOCK TABLE.
    batch.execute("SET LOCAL holdfast." + TransactionMark.FENCED_CALL + " = 'on'");
  }

  @Override
  void setMark(SqlBatch batch, String name) {
    batch.execute(onPrimary("SELECT set_config('holdfast." + name + "', 'on', true) IS NULL"));
  }

  @Override
  String markQuery(String name) {
    return onPrimary("SELECT " + hasMark(name));
  }

  private static String hasMark(String name) {
    return "current_setting('holdfast." + name + "', true) = 'on'";
  }

  /** Avoids serialization failures. SET TRANSACTION would fail after the driver's autosave. */
  @Override
  public String beginOwnTransaction() {
    return "BEGIN ISOLATION LEVEL READ COMMITTED";
  }

  @Override
  public void readTransactionId(SqlBatch batch, LongConsumer id) {
    batch.query(onPrimary("SELECT txid_current()"), row -> id.accept(row[0]));
  }

  /**
   * The timeout ends with the transaction, so it is safe behind a pooler. A shorter one is kept.
   */
  @Override
  public void limitIdle(SqlBatch batch, Duration idle) {
    // FOR UPDATE, and the absence of a WHERE clause, suit Pgpool-II and Druid's firewall.
    batch.execute(
        ("SELECT CASE WHEN current_setting('%1$s')::interval NOT BETWEEN '1ms' AND '%2$sms'"
                + " THEN set_config('%1$s', '%2$s', true) END IS NULL FOR UPDATE")
            .formatted("idle_in_transaction_session_timeout", millis(idle)));
  }

  /** By default, the driver applies the flag only without auto-commit. */
  @Override
  public boolean ignoresReadOnlyFlag(Connection connection) throws SQLException {
    if (!connection.isReadOnly()) {
      return false;
    }
    try (Statement statement = SqlTransactions.createStatement(connection);
        ResultSet row = statement.executeQuery("SHOW transaction_read_only")) {
      return row.next() && "off".equals(row.getString(1));
    }
  }

  /** With cleanupSavepoints, the driver does not expect the SQL text. */
  @Override
  @Nullable Connection driverThatEnds(Connection connection) throws SQLException {
    return SqlTransactions.unwrap(connection, DRIVER);
  }

  /** For Pgpool-II. FOR UPDATE locks nothing here, and is allowed on a standby. */
  @Override
  public String onPrimary(String query) {
    return query + " FOR UPDATE";
  }

  @Override
  public String isReadOnlySession() {
    return sql.isReadOnlyServer() + " OR current_setting('default_transaction_read_only') = 'on'";
  }

  @Override
  public long[] describeServer(SqlRunner runner, String guardTable) throws SQLException {
    String query =
        "SELECT %1$s, %1$s, hashtext(current_database()),"
            + " EXISTS (SELECT 1 FROM pg_subscription_rel WHERE srrelid = to_regclass('%2$s'))";
    return runner.row(onPrimary(query.formatted(IDENTITY, guardTable)));
  }

  @Override
  public boolean replicates(SqlRunner runner) throws SQLException {
    return runner.ask(
        onPrimary(
            "SELECT EXISTS (SELECT 1 FROM pg_subscription_rel)"
                + " OR to_regnamespace('pglogical') IS NOT NULL"));
  }

  /** With {@code prepareThreshold=-1}, the driver cannot send multi-statement strings. */
  @Override
  boolean pipelines(Connection connection) throws SQLException {
    return !(SqlTransactions.askDriver(connection, DRIVER, "getPrepareThreshold")
            instanceof Integer threshold
        && threshold < 0);
  }

  @Override
  void limitLockWait(SqlBatch batch, Duration wait) {
    batch.execute(
        onPrimary(
            "SELECT set_config('holdfast.lock_timeout', current_setting('lock_timeout'), true)"
                + " IS NULL, set_config('lock_timeout', ?, true) IS NULL"),
        Integer.toString(millis(wait)));
    // The driver's default could end the wait early, or cancel a commit's wait for a standby.
    batch.limitTime(Duration.ZERO);
  }

  @Override
  void send(SqlBatch batch) throws SQLException {
    if (batch.lockWait() != null && !batch.commits()) {
      // Deferred triggers run during the commit.
      batch.execute(
          onPrimary(
              "SELECT set_config('lock_timeout', current_setting('holdfast.lock_timeout'), true)"
                  + " IS NULL"));
    }
    batch.sendSteps();
  }

  @Override
  String join(SqlBatch batch, List<Step> part, List<Step> answered) {
    for (Step step : part) {
      if (!answered.isEmpty()
          && answered.get(answered.size() - 1).equals(SqlBatch.COMMIT)
          && !step.sql().startsWith("BEGIN")) {
        // The driver sends BEGIN only before the whole string.
        answered.add(new Step("BEGIN", false, null, List.of()));
      }
      answered.add(step);
    }
    return String.join("; ", answered.stream().map(Step::sql).toList());
  }

  @Override
  public boolean isLockTimeout(SQLException error) {
    return hasState(error, "55P03") || hasState(error, "57014");
  }

  @Override
  public boolean isMissingTable(SQLException error) {
    return "42P01".equals(error.getSQLState());
  }

  /** Only if the statement ran in a savepoint. */
  @Override
  public boolean survives(SqlRunner runner, SQLException timeout) throws SQLException {
    try {
      return runner.ask(onPrimary("SELECT 1"));
    } catch (SQLException error) {
      if (isAborted(error)) {
        return false;
      }
      throw error;
    }
  }

  @Override
  public String hasLastingWrite() {
    return onPrimary("SELECT " + HAS_LASTING_WRITE);
  }

  @Override
  public String hashOfSettings() {
    return SETTINGS;
  }

  @Override
  public String hasEnded(long transactionId) {
    return ("SELECT CASE txid_status(%1$d) WHEN 'in progress' THEN false WHEN 'aborted' THEN true"
            + " ELSE txid_visible_in_snapshot(%1$d, txid_current_snapshot()) END")
        .formatted(transactionId);
  }

  @Override
  public void readLocker(SqlBatch batch, String table, String resource, LongConsumer id) {
    // The column has 32 bits of a transaction's id, or else the id of a multixact.
    String locker =
        ("CASE WHEN %s THEN 0 WHEN mxid_age(xmax) BETWEEN 1 AND (SELECT mxid_age(relminmxid) FROM"
                + " pg_class WHERE oid = g.tableoid) THEN %d"
                + " ELSE %3$s + (xmax::text::bigint - %3$s)::bit(32)::int END")
            .formatted(NO_LOCKER, SEVERAL_LOCKERS, "txid_snapshot_xmax(txid_current_snapshot())");
    queryRow(batch, locker, table, "", id, resource);
  }

  @Override
  public void lockAndReadLocker(
      SqlBatch batch, String table, String resource, long token, LongConsumer id) {
    String locker = "CASE WHEN " + NO_LOCKER + " THEN 0 ELSE xmax::text::bigint END";
    queryRow(batch, locker, table, " AND token < ? FOR UPDATE NOWAIT", id, resource, token);
  }

  @Override
  public void readWriter(SqlBatch batch, String table, String resource, LongConsumer id) {
    queryRow(batch, "xmin::text::bigint", table, "", id, resource);
  }

  private static void queryRow(
      SqlBatch batch,
      String column,
      String table,
      String suffix,
      LongConsumer id,
      Object... values) {
    batch.query(
        "SELECT %s FROM %s g WHERE resource = ?%s".formatted(column, table, suffix),
        row -> id.accept(row.length == 0 ? 0 : row[0]),
        values);
  }
}
