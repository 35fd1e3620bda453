package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.LogCapture;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Exceptions and warnings say only what Holdfast has seen. */
class ReportedOutcomeTest {

  @RegisterExtension final LogCapture calls = LogCapture.inEachTest("dev.holdfast.spring.report");

  @RegisterExtension final LogCapture startup = LogCapture.inEachTest("dev.holdfast.spring.report");

  @Test
  void rollback_namesItsDatabase_andSaysThatOtherEffectsRemain() {
    try (Bank bank = new Bank.Setup(Database.POSTGRESQL.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      Runnable lostAtCommit =
          () -> {
            bank.add(id, 1);
            bank.loseLock();
          };
      for (Runnable work :
          List.<Runnable>of(lostAtCommit, () -> bank.deposit(id, 1, bank::loseLock))) {
        assertThatThrownBy(() -> bank.calls.transactional(id, work))
            .isInstanceOf(FencedRollbackException.class)
            .hasMessageContainingAll(
                "transaction in database 'postgres' was rolled back", "not undone");
      }
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void callThatFencedNothing_claimsNoRollback() {
    try (Bank bank = new Bank.Setup(Database.H2.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      Runnable onAnotherThread =
          () -> {
            CompletableFuture.runAsync(() -> bank.add(id, 1), task -> new Thread(task).start())
                .join();
            bank.loseLock();
          };
      assertThatThrownBy(() -> bank.calls.transactional(id, onAnotherThread))
          .isInstanceOf(FencedRollbackException.class)
          .hasMessageContainingAll("none of its work was fenced", "not undone")
          .hasMessageNotContaining("rolled back");
      assertThat(bank.committedBalance(id)).isOne();
    }
  }

  @Test
  void methodThatNeverFencesAStatement_warnsOnce() {
    try (Bank bank = new Bank.Setup(Database.H2.create(), Access.JDBC).start()) {
      String id = bank.openAccount();
      bank.calls.transactional(id, () -> bank.add(id, 1));
      bank.calls.transactional(id, () -> {});
      bank.calls.programmatic(id, () -> {});
      bank.calls.programmatic(id, () -> {});
      assertThat(calls.lines()).singleElement().asString().contains("programmatic", "MongoDB");
    }
  }

  @Test
  void startup_warnsOfAStatementThatCallsNeed() {
    String url = Database.POSTGRESQL.create();
    Database.jdbc(url)
        .execute("CREATE TABLE holdfast_guard (resource TEXT, token BIGINT, checks BIGINT)");
    try (Bank bank = new Bank.Setup(url, Access.JDBC).start()) {
      assertThat(startup.lines())
          .singleElement()
          .asString()
          .contains("no unique or exclusion constraint");
      assertThat(bank.externalJdbc.queryForList("SELECT * FROM holdfast_guard")).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void startup_triesTheCheckOfTheLockRow(boolean storeFromDataSource) {
    String url = Database.POSTGRESQL.create();
    Bank.Setup setup =
        new Bank.Setup(url, Access.JDBC)
            .store(storeFromDataSource ? "" : url)
            .with("holdfast.jdbc.table-prefix=locks")
            .wrapped(pool -> {
              ((SpyDataSource) ((HikariDataSource) pool).getDataSource()).listener =
                  (sql, connection) -> {
                    if (sql.contains("locks_resource r WHERE")) {
                      throw new IllegalStateException("The firewall refuses it");
                    }
                  };
              return pool;
            });
    (storeFromDataSource ? setup.with("holdfast.store=jdbc") : setup).start().close();
    assertThat(startup.lines()).singleElement().asString().contains("The firewall refuses it");
  }

  @Tag("slow")
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void commitBeneathTheProxy_isNoRollback_andLaterWritesAreCheckedAhead(Database database) {
    try (Bank bank = new Bank.Setup(database.create(), Access.JDBC).start()) {
      AtomicReference<Connection> driver = new AtomicReference<>();
      bank.spy.listener = (step, connection) -> driver.set(connection);
      Runnable commitBeneath =
          () ->
              new JdbcTemplate(new SingleConnectionDataSource(driver.get(), true))
                  .execute("COMMIT");
      String first = bank.openAccount();
      String second = bank.openAccount();
      assertThatThrownBy(() ->
              bank.calls.transactional(
                  first,
                  () -> {
                    bank.add(first, 1);
                    commitBeneath.run();
                    bank.recordHigherToken(first);
                  }))
          .isInstanceOf(PartialCommitException.class);
      assertThatThrownBy(() ->
              bank.calls.transactional(
                  second,
                  () -> {
                    bank.deposit(second, 1, () -> bank.recordHigherToken(second));
                    commitBeneath.run();
                  }))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(first)).isOne();
      assertThat(bank.committedBalance(second)).isZero();
      assertThat(calls.lines()).anyMatch(it -> it.contains("ended beneath the fencing proxy"));
    }
  }
}
