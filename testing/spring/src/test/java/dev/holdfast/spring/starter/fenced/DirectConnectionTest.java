package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.mysql.cj.jdbc.JdbcConnection;
import com.mysql.cj.jdbc.JdbcStatement;
import com.mysql.cj.jdbc.result.ResultSetImpl;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.sql.SqlTransactions;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.sql.CallableStatement;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.sql.Types;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.annotation.Propagation;

/** A pool holds the driver's own connection, so that the fence needs fewer round trips. */
@Tag("slow")
class DirectConnectionTest {
  private static final String ADD = "UPDATE account SET balance = balance + 1";
  private static final String READ = "SELECT balance FROM account";

  interface Work {
    void run(Connection connection, Statement statement) throws SQLException;
  }

  private Bank bank;

  @AfterEach
  void stop() {
    if (bank != null) {
      bank.close();
    }
  }

  /** Only later calls at an address take the shortcuts. */
  private void start(String url, String... properties) {
    bank = new Bank.Setup(url, Access.JDBC).direct(true).with(properties).start();
    bank.openAccount("a");
    write((connection, statement) -> bank.add("a", 0));
  }

  private Runnable on(Work work) {
    return () ->
        bank.jdbc.execute((Connection connection) -> {
          try (Statement statement = connection.createStatement()) {
            work.run(connection, statement);
          }
          return true;
        });
  }

  private void write(Work work) {
    bank.calls.transactional("a", on(work));
  }

  private long number(String query) {
    return bank.jdbc.queryForObject(query, Long.class);
  }

  private long marksRead() {
    return bank.jdbc.queryForObject(
        "SHOW SESSION STATUS LIKE 'Com_release_savepoint'", (row, n) -> row.getLong(2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"connection", "statement", "result", "metadata", "before the write"})
  void commitOnTheDriversConnection_isNoticed_andLaterWritesAreCheckedAhead(String way) {
    start(Database.MYSQL.create());
    Work work =
        (connection, statement) -> {
          Connection early =
              way.equals("before the write") ? connection.unwrap(JdbcConnection.class) : null;
          statement.executeUpdate(ADD);
          Connection driver =
              switch (way) {
                case "connection" -> connection.unwrap(JdbcConnection.class);
                case "statement" -> statement.unwrap(JdbcStatement.class).getConnection();
                case "result" ->
                    statement.executeQuery(READ).unwrap(ResultSetImpl.class).getConnection();
                case "metadata" ->
                    connection
                        .getMetaData()
                        .unwrap(com.mysql.cj.jdbc.DatabaseMetaData.class)
                        .getConnection();
                default -> early;
              };
          driver.commit();
        };
    Work stale =
        (connection, statement) -> {
          bank.balance("a");
          bank.recordHigherToken("a");
          work.run(connection, statement);
        };

    write(work);
    assertThatThrownBy(() -> write(stale)).isInstanceOf(FencedRollbackException.class);

    assertThat(bank.committedBalance("a")).isOne();
  }

  @Test
  void commitThroughAReferenceOfAnEarlierLoan_isNoRollback() throws SQLException {
    start(Database.MYSQL.create(), "spring.datasource.hikari.maximum-pool-size=1");
    Connection driver;
    try (Connection earlier = bank.pool.getConnection()) {
      driver = earlier.unwrap(Connection.class);
    }
    Work work =
        (connection, statement) -> {
          statement.executeUpdate(ADD);
          driver.commit();
          bank.recordHigherToken("a");
        };

    assertThatThrownBy(() -> write(work)).isInstanceOf(PartialCommitException.class);

    assertThat(bank.committedBalance("a")).isOne();
  }

  @Test
  void firstWrite_isInTheTransaction_howeverItReachesTheDriver() {
    start(Database.MYSQL.create());
    bank.externalJdbc.execute(
        "CREATE FUNCTION pay() RETURNS INT DETERMINISTIC BEGIN " + ADD + "; RETURN 1; END");
    List<Work> programs =
        List.of(
            (connection, statement) -> connection.prepareStatement("SELECT pay()").getMetaData(),
            (connection, statement) -> statement.execute(ADD),
            (connection, statement) -> statement.unwrap(JdbcStatement.class).execute(ADD),
            (connection, statement) -> {
              connection.commit();
              statement.execute(ADD);
            },
            (connection, statement) -> {
              connection.rollback();
              statement.execute(ADD);
            },
            (connection, statement) -> {
              statement.execute("SET @tenant = 1");
              statement.execute(ADD);
            },
            (connection, statement) ->
                CompletableFuture.runAsync(() ->
                        new JdbcTemplate(new SingleConnectionDataSource(connection, true))
                            .execute(ADD))
                    .join());

    for (Work program : programs) {
      write((connection, statement) -> {
        assertThat(connection.getAutoCommit()).isFalse();
        program.run(connection, statement);
        connection.rollback();
      });
    }
    write((connection, statement) -> {});

    assertThat(bank.committedBalance("a")).isZero();
  }

  @Test
  void transaction_beginsOnTheServer_beforeTheMethodRuns() throws SQLException {
    start(Database.MYSQL.create(), "spring.datasource.hikari.maximum-pool-size=1");
    Connection driver;
    try (Connection earlier = bank.pool.getConnection()) {
      driver = earlier.unwrap(Connection.class);
    }

    write((connection, statement) -> assertThat(driver.getAutoCommit()).isFalse());
  }

  @Test
  void busyGuardRow_endsTheCall_andLeavesThePoolUsable() throws SQLException {
    String url = Database.MYSQL.create();
    start(url + "&sessionVariables=innodb_lock_wait_timeout=150");
    try (Connection blocker = DriverManager.getConnection(url)) {
      blocker.setAutoCommit(false);
      JdbcGuard.create().check(blocker, "a", Long.MAX_VALUE);

      assertThatThrownBy(() -> bank.calls.shortWait("a", () -> bank.add("a", 1)))
          .isInstanceOf(LockNotAcquiredException.class);
    }
    bank.calls.transactional("a", () -> bank.add("a", 1));

    assertThat(bank.committedBalance("a")).isOne();
    bank.assertNothingLeaks();
  }

  /** No replica answers, so the first commit takes three times the method's wait. */
  @Test
  @Tag("full")
  void slowCommitOfTheToken_isNoBusyRow() {
    Database.MYSQL.assumeAvailable();
    try (DatabaseServer server =
        DatabaseServer.startWithLogins(
            DatabaseProgram.MYSQL,
            "--log-bin=binlog",
            "--plugin-load-add=semisync_source.so",
            "--loose-rpl-semi-sync-source-timeout=3000")) {
      start(server.jdbcUrl());
      bank.externalJdbc.execute("SET GLOBAL rpl_semi_sync_source_enabled = ON");

      bank.calls.shortWait("a", () -> bank.add("a", 1));

      assertThat(bank.committedBalance("a")).isOne();
    }
  }

  @Test
  void unwrapWithoutACommit_isStillARollback_insideASavepointOrStream() {
    start(Database.MYSQL.create());
    Work unwrap = (connection, statement) -> connection.unwrap(JdbcConnection.class);
    Map<String, Work> programs =
        Map.of(
            "plain", unwrap,
            "nested",
                (connection, statement) -> bank.transaction(Propagation.NESTED, false, on(unwrap)),
            "stream",
                (connection, statement) -> {
                  statement.setFetchSize(Integer.MIN_VALUE);
                  try (ResultSet rows = statement.executeQuery(READ)) {
                    unwrap.run(connection, statement);
                    assertThat(rows.next()).isTrue();
                  }
                });

    programs.forEach((name, program) -> {
      Runnable stale =
          () -> {
            bank.add("a", 1);
            on(program).run();
            bank.recordHigherToken(name);
          };
      assertThatThrownBy(() -> bank.calls.transactional(name, stale))
          .as(name)
          .isInstanceOf(FencedRollbackException.class);
    });

    assertThat(bank.committedBalance("a")).isZero();
  }

  @Test
  void rowCountAfterAnUnwrap_isTheStatements() {
    start(Database.MYSQL.create());
    Work work =
        (connection, statement) -> {
          statement.executeUpdate(ADD);
          connection.unwrap(JdbcConnection.class);
          assertThat(number("SELECT ROW_COUNT()")).isOne();
        };

    write(work);

    assertThat(bank.committedBalance("a")).isOne();
  }

  @ParameterizedTest
  @CsvSource({
    "'', false, 0",
    "'', true, 1",
    "&queryInterceptors=com.mysql.cj.jdbc.interceptors.SessionAssociationInterceptor, false, 1"
  })
  void interceptorOrSqlProxy_hasItsMarkRead(String options, boolean ownGreeting, long marks) {
    String url = Database.MYSQL.create() + options + "&sslMode=DISABLED";
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    try (TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", port)) {
      proxy.rewriteChunks(chunk -> ownGreeting ? changeSessionId(chunk) : chunk);
      start(
          url.replace(":" + port, ":" + proxy.port()),
          "spring.datasource.hikari.maximum-pool-size=1");
      long before = marksRead();

      write((connection, statement) -> statement.executeUpdate(ADD));

      assertThat(marksRead() - before).isEqualTo(marks);
    }
  }

  /** The greeting is packet 0 of protocol 10, and the id follows the server's version. */
  private static byte[] changeSessionId(byte[] chunk) {
    if (chunk.length > 20 && chunk[3] == 0 && chunk[4] == 10) {
      chunk[new String(chunk, StandardCharsets.ISO_8859_1).indexOf(0, 5) + 3]++;
    }
    return chunk;
  }

  @ParameterizedTest
  @CsvSource({
    "MYSQL, true, BEGIN, false",
    "MYSQL, true, BEGIN, true",
    "MYSQL, true, SET autocommit=0, false",
    "MYSQL, false, DO 0, false",
    "MARIADB, false, DO 0, false"
  })
  void snapshotOfAnEarlierBorrower_isNotRead(
      Database database, boolean autoCommit, String begin, boolean prepares) throws SQLException {
    start(
        database.create() + "&useServerPrepStmts=" + prepares,
        "spring.datasource.hikari.auto-commit=" + autoCommit,
        "spring.datasource.hikari.maximum-pool-size=1");
    try (Connection earlier = bank.pool.getConnection()) {
      SqlTransactions.execute(earlier.unwrap(Connection.class), begin);
      SqlTransactions.execute(earlier.unwrap(Connection.class), READ);
    }
    bank.externalJdbc.update(ADD);

    bank.calls.transactional("a", () -> bank.deposit("a", 1));

    assertThat(bank.committedBalance("a")).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"MYSQL", "MARIADB"})
  void readOnlyMethod_recordsItsToken_andCannotWrite(Database database) {
    start(database.create(), "holdfast.fencing.idle-timeout=77s");

    bank.calls.readOnly(
        "a",
        () -> {
          assertThat(number("SELECT @@wait_timeout")).as("a cursor may stay open").isNotEqualTo(77);
          assertThat(bank.currentToken("a")).isEqualTo(Bank.lease().fencingToken());
        });
    bank.calls.readOnly(
        "a", on((connection, statement) -> assertThat(connection.isReadOnly()).isTrue()));
    assertThatThrownBy(() -> bank.calls.readOnly("a", () -> number(READ + " FOR UPDATE")))
        .hasMessageContaining("READ ONLY");
    assertThatThrownBy(() -> bank.calls.readOnly("a", () -> bank.add("a", 1)))
        .hasMessageMatching("(?is).*read.only.*");
    bank.calls.readOnly("a", () -> {});
    write((connection, statement) -> {
      assertThat(number("SELECT @@wait_timeout")).isEqualTo(77);
      statement.executeUpdate(ADD);
    });
    assertThatThrownBy(() ->
            bank.calls.readOnly(
                "a",
                () -> {
                  bank.balance("a");
                  bank.recordHigherToken("a");
                }))
        .isInstanceOf(FencedRollbackException.class);

    assertThat(bank.committedBalance("a")).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readOnlyMethod_canBeginWithAProcedure(boolean direct) {
    bank = new Bank.Setup(Database.MYSQL.create(), Access.JDBC).direct(direct).start();
    bank.openAccount("a");
    bank.externalJdbc.execute(
        "CREATE PROCEDURE total(OUT n INT) READS SQL DATA SELECT SUM(balance) INTO n FROM account");
    List<Integer> totals = new ArrayList<>();
    Work work =
        (connection, statement) -> {
          try (CallableStatement call = connection.prepareCall("{call total(?)}")) {
            call.registerOutParameter(1, Types.INTEGER);
            call.execute();
            totals.add(call.getInt(1));
          }
          assertThat(bank.currentToken("a")).isEqualTo(Bank.lease().fencingToken());
        };

    bank.calls.readOnly("a", on(work));
    bank.externalJdbc.update(ADD);
    bank.calls.readOnly("a", on(work));
    bank.recordHigherToken("a");

    assertThatThrownBy(() -> bank.calls.readOnly("a", on(work)))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(totals).containsExactly(0, 1);
  }

  @ParameterizedTest
  @CsvSource({
    "UPDATE holdfast_guard SET token = token * 2, Stale token",
    "ALTER TABLE holdfast_guard DROP PRIMARY KEY, no primary key",
    "ALTER TABLE holdfast_guard MODIFY token INT, was not stored"
  })
  void tokenThatIsNotStored_stopsTheFirstRead_evenWithoutStrictMode(String change, String message) {
    start(Database.MYSQL.create() + "&jdbcCompliantTruncation=false&sessionVariables=sql_mode=''");
    bank.externalJdbc.execute(change);
    List<Integer> read = new ArrayList<>();

    for (int i = 0; i < 3; i++) {
      assertThatThrownBy(() -> bank.calls.transactional("a", () -> read.add(bank.balance("a"))))
          .hasStackTraceContaining(message);
    }

    assertThat(read).isEmpty();
    assertThat(number("SELECT COUNT(*) FROM holdfast_guard")).isOne();
  }
}
