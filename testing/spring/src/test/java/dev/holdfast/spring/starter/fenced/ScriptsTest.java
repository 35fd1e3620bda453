package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.jdbc.core.StatementCallback;
import org.springframework.transaction.annotation.Propagation;

/** Strings of several statements, and statements that only change the session. */
@Tag("slow")
class ScriptsTest {
  private static final Map<Database, Bank> BANKS = new EnumMap<>(Database.class);

  private Bank bank;
  private String id;

  @AfterAll
  static void stop() {
    BANKS.values().forEach(Bank::close);
    BANKS.clear();
  }

  private void use(Database database) {
    String options = database == Database.MARIADB ? "&allowMultiQueries=true" : "";
    bank =
        BANKS.computeIfAbsent(
            database, it -> new Bank.Setup(it.create() + options, Access.JDBC).start());
    id = bank.openAccount();
  }

  private String expand(String script) {
    return script
        .replace("ADD", "UPDATE account SET balance = balance + 1 WHERE id = '" + id + "'")
        .replace("\\n", "\n");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POSTGRESQL | BEGIN; ADD; COMMIT
          POSTGRESQL | START TRANSACTION; ADD; END
          POSTGRESQL | ADD; /* /* */ */ COMMIT
          POSTGRESQL | ADD; SELECT 'a; b'
          MARIADB    | ADD; SET autocommit=1; SET autocommit=0
          MARIADB    | ADD; # comment\\nCOMMIT
          MARIADB    | ADD; /*!40000 ALTER TABLE account COMMENT 'a' */
          MARIADB    | ADD; CREATE OR REPLACE TEMPORARY SEQUENCE s
          H2         | ADD; CREATE TEMPORARY TABLE IF NOT EXISTS t (id INT)
          H2         | ADD; SET MODE REGULAR
          """)
  void script_commitsOnlyWithACurrentToken(Database database, String script) {
    use(database);
    bank.calls.transactional(id, () -> bank.jdbc.execute(expand(script)));
    assertThatThrownBy(() ->
            bank.calls.transactional(
                id,
                () -> {
                  assertThat(bank.balance(id)).isOne();
                  bank.recordHigherToken(id);
                  bank.jdbc.execute(expand(script));
                }))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POSTGRESQL | ROLLBACK; ADD
          POSTGRESQL | ADD; COMMIT; ADD
          MARIADB    | COMMIT; ADD; COMMIT
          MARIADB    | SET autocommit=1; ADD
          """)
  void writeThatNoCheckCanCover_isRefused(Database database, String script) {
    use(database);
    String sql = expand(script);
    for (Runnable work :
        new Runnable[] {
          () -> bank.jdbc.execute(sql), () -> bank.jdbc.batchUpdate(sql.split(";", -1))
        }) {
      assertThatThrownBy(() -> bank.calls.transactional(id, work))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("Send them separately");
    }
    assertThat(bank.committedBalance(id)).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POSTGRESQL | /* a /* b */ c */ /*! d */ --e\\n
          MARIADB    | /* POST /api/** */
          MARIADB    | # a\\n-- b\\n/*m! c */
          MYSQL      | /* POST /api/** */
          MYSQL      | # a\\n-- b\\n/*+ c */
          H2         | /* a /* b */ c */ // d\\n
          """)
  void leadingComment_isNoCommit(Database database, String comment) {
    use(database);
    String other = bank.openAccount();
    bank.calls.transactional(
        id,
        () -> {
          bank.jdbc.execute(expand(comment + "ADD"));
          bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.add(other, 1));
        });
    Runnable losing =
        () -> {
          bank.jdbc.execute(expand(comment + "ADD"));
          bank.loseLock();
        };
    assertThatThrownBy(() -> bank.calls.transactional(id, losing))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isOne();
    assertThat(bank.committedBalance(other)).isOne();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          POSTGRESQL | /* /* */ SELECT */ COMMIT
          MARIADB    | /* /* */ COMMIT -- */ SELECT 1
          MARIADB    | # a\\n/*M!100000 COMMIT */
          MARIADB    | /*! COMMIT */
          MYSQL      | /* /* */ COMMIT -- */ SELECT 1
          MYSQL      | # a\\n/*!50000 COMMIT */
          H2         | /* /* */ SELECT */ // a\\nCOMMIT
          """)
  void commitBehindOrInsideAComment_isChecked(Database database, String commit) {
    use(database);
    bank.calls.transactional(
        id,
        () -> {
          bank.add(id, 1);
          bank.jdbc.execute(expand(commit));
          assertThat(bank.committedBalance(id)).isOne();
        });
    Runnable stale =
        () -> {
          bank.add(id, 1);
          bank.recordHigherToken(id);
          bank.jdbc.execute(expand(commit));
        };
    assertThatThrownBy(() -> bank.calls.transactional(id, stale))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isOne();
  }

  @Test
  void batchThatIsSentAgainAfterARejection_isRejectedAgain() {
    use(Database.POSTGRESQL);
    StatementCallback<int[]> retrying =
        statement -> {
          statement.addBatch(expand("ADD"));
          bank.recordHigherToken(id);
          assertThatThrownBy(statement::executeBatch).isInstanceOf(FencedRollbackException.class);
          return statement.executeBatch();
        };
    assertThatThrownBy(() -> bank.calls.programmatic(id, () -> bank.jdbc.execute(retrying)))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(bank.committedBalance(id)).isZero();
  }

  @Test
  void scriptThatWasPreparedBeforeTheCall_isChecked() throws SQLException {
    use(Database.POSTGRESQL);
    try (Connection connection = bank.jdbc.getDataSource().getConnection();
        PreparedStatement script = connection.prepareStatement(expand("ADD; COMMIT"))) {
      connection.setAutoCommit(false);
      Runnable work =
          () -> {
            execute(() -> connection.createStatement().execute("TABLE account"));
            bank.recordHigherToken(id);
            execute(script::execute);
          };
      assertThatThrownBy(() -> bank.calls.programmatic(id, work))
          .isInstanceOf(FencedRollbackException.class);
    }
    assertThat(bank.committedBalance(id)).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '~',
      textBlock =
          """
          POSTGRESQL | RESET app.tenant
          POSTGRESQL | RESET ROLE; RESET search_path
          POSTGRESQL | SET app.tenant = ''
          POSTGRESQL | SELECT set_config('app.tenant', '', false)
          MARIADB    | SET @tenant = NULL
          H2         | SET @tenant = NULL
          """)
  void resetAfterALoss_runsAndCommits(Database database, String reset) {
    use(database);
    bank.calls.programmatic(
        id,
        () -> {
          bank.transaction(() -> bank.add(id, 1));
          bank.loseLock();
          bank.jdbc.execute(reset);
          bank.jdbc.execute((Connection connection) -> {
            connection.setAutoCommit(false);
            connection.createStatement().execute(reset);
            connection.commit();
            connection.setAutoCommit(true);
            return true;
          });
        });
    assertThat(bank.committedBalance(id)).isOne();
    bank.assertNothingLeaks();
  }

  @Test
  void settingOfAStaleHolder_runs_butTheCallFails() {
    use(Database.POSTGRESQL);
    bank.recordHigherToken(id);
    boolean[] ran = {false};
    Runnable work =
        () -> {
          bank.jdbc.execute("SELECT set_config('app.tenant', '1', true)");
          ran[0] = true;
          bank.add(id, 1);
        };
    assertThatThrownBy(() -> bank.calls.transactional(id, work))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(ran[0]).isTrue();
    assertThat(bank.committedBalance(id)).isZero();
  }

  @Test
  void rejectionThatALibraryWraps_isUnwrapped_butNotOneThatTheApplicationWraps() {
    use(Database.H2);
    Runnable rejected =
        () -> {
          bank.loseLock();
          bank.add(id, 1);
        };
    Runnable inLibrary = () -> CompletableFuture.runAsync(rejected, Runnable::run).join();
    assertThatThrownBy(() -> bank.calls.transactional(id, inLibrary))
        .isInstanceOf(FencedRollbackException.class);
    Runnable inApplication =
        () -> {
          throw new IllegalArgumentException(catchThrowable(rejected::run));
        };
    assertThatThrownBy(() -> bank.calls.transactional(id, inApplication))
        .isInstanceOf(IllegalArgumentException.class)
        .hasCauseInstanceOf(FencedRollbackException.class);
  }

  private interface Step {
    boolean run() throws SQLException;
  }

  private static void execute(Step step) {
    try {
      step.run();
    } catch (SQLException e) {
      throw new AssertionError(e);
    }
  }
}
