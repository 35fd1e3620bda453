package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.testing.Wrapper;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** Work that no check could cover is refused or rolled back. */
class UnfenceableWorkTest extends FenceFixture {

  @Test
  void transactionControlThatWouldEscapeTheCheck_isRefused() throws Exception {
    start(Setup.POSTGRESQL);

    assertRefused("without a check", () -> plain(it -> execute(it, "COMMIT; " + Ledger.DEPOSIT)));
    assertRefused("begins a transaction", () -> method(it -> execute(it, "BEGIN")));
    assertRefused(
        "procedure that commits",
        () -> method(it -> execute(it, "DO 'BEGIN " + Ledger.DEPOSIT + "; COMMIT; END'")));
    pool.ignoredMethod = "setAutoCommit";
    assertRefused("ignores setAutoCommit", () -> method(FenceFixture::deposit));
  }

  @Test
  void onlyMaintenanceCommands_areRepeatedOutsideATransaction() throws Exception {
    start(Setup.POSTGRESQL);
    method(it -> execute(it, "VACUUM account"));
    List<Boolean> autoCommit = new ArrayList<>();
    pool.breakpoint =
        step -> {
          if (step.contains("account")) {
            autoCommit.add(pool.session().getAutoCommit());
          }
        };

    for (String failing :
        List.of(Ledger.DEPOSIT + "; VACUUM", "ALTER TABLE account DROP missing")) {
      assertThatThrownBy(() -> method(it -> execute(it, failing))).isInstanceOf(SQLException.class);
    }
    assertThat(autoCommit).containsExactly(false, false);
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void withoutAGuardTable_onlyReadsRun(Setup setup) throws Exception {
    start(setup);
    database = database.withGuard(JdbcGuard.inTable("missing"));

    plain(FenceFixture::read);
    for (String write : List.of(Ledger.DEPOSIT, "SELECT deposit()", "SELECT * FROM depositing")) {
      assertRefused("is missing", () -> plain(it -> execute(it, write)));
    }
  }

  @Test
  void lockRow_replacesNeitherARequiredGuardTable_norThatOfAnotherLock() throws Exception {
    start(Setup.POSTGRESQL_LOCK_ROW);
    Lease elsewhere = shared(Setup.H2).locks.lock(lease.name() + "2").acquire();
    plain(FenceFixture::read);

    assertRefused(
        "is missing",
        () -> database.withGuard(JdbcGuard.create()).run(lease, FenceFixture::deposit));
    assertRefused("is missing", () -> plain(it -> database.run(elsewhere, FenceFixture::deposit)));
  }

  @Test
  void guardTableThatIsHiddenFromTheUser_doesNotCountAsMissing() throws Exception {
    start(Setup.MARIADB_LOCK_ROW);

    assertRefused(
        "does not show this user",
        () ->
            plain(it -> {
              deposit(it);
              pool.breakpoint =
                  step -> {
                    // MySQL has no compound statements, and so takes this path too.
                    if (step.contains("BEGIN NOT ATOMIC")) {
                      throw new SQLException("Syntax error", "42000", 1064);
                    }
                    if (step.contains("FROM holdfast_guard")) {
                      throw new SQLException("SELECT denied for holdfast_guard", "42000", 1142);
                    }
                  };
            }));
  }

  @ParameterizedTest
  @ValueSource(strings = {"deadlock", "savepoint"})
  void lostRowLocks_doNotCoverWritesFromASchemaWithoutAGuardTable(String loss) throws Exception {
    start(loss.equals("deadlock") ? Setup.MARIADB : Setup.POSTGRESQL);

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              if (loss.equals("deadlock")) {
                it.setCatalog("mysql");
                pool.breakpoint =
                    step -> {
                      if (step.equals("SELECT 42")) {
                        pool.session().rollback();
                        throw new SQLException("Deadlock", "40001", 1213);
                      }
                    };
                assertThatThrownBy(() -> execute(it, "SELECT 42")).hasMessage("Deadlock");
                execute(it, "SELECT " + ledger.schema() + ".deposit()");
              } else {
                Savepoint unchecked = it.setSavepoint();
                it.setSchema("pg_catalog");
                it.rollback(unchecked);
                pool.session().setSchema("pg_catalog");
              }
              ledger.supersede(lease);
            }))
        .hasMessageContaining("cannot be fenced");
    assertThat(finalBalance()).isZero();
  }

  @Test
  void unsupportedDatabase_refusesWrites_andRollsQueriesBack() throws Exception {
    start(Setup.POSTGRESQL);
    Connection real = pool.session();
    DatabaseMetaData renamed =
        Wrapper.proxy(
            DatabaseMetaData.class,
            (self, method, args) ->
                method.getName().equals("getDatabaseProductName")
                    ? "Oracle"
                    : Wrapper.forward(real.getMetaData(), method, args));
    Connection unsupported =
        Wrapper.proxy(
            Connection.class,
            (self, method, args) ->
                method.getName().equals("getMetaData")
                    ? renamed
                    : Wrapper.forward(real, method, args));
    database = FencedDatabase.of(new SingleConnectionDataSource(unsupported, true));

    plain(it -> execute(it, "SELECT deposit()"));
    assertRefused("writes to Oracle", () -> plain(FenceFixture::deposit));
    assertRefused("writes to Oracle", () -> plain(it -> it.unwrap(PGConnection.class)));
  }

  @Test
  void transactionThatBeganBeforeTheLock_isRefused() throws Exception {
    start(Setup.H2);
    beginUnseen();
    assertRefused("auto-commit off", () -> plain(FenceFixture::deposit));

    try (Connection early = borrow(pool)) {
      early.setAutoCommit(false);
      execute(early, "UPDATE account SET id = 1");
      assertRefused("began before the lock", () -> call().run(() -> deposit(early)));
    }
  }

  @Test
  void writeThroughASuspendedTransaction_isRefused() throws Exception {
    start(Setup.H2);
    try (Connection callers = borrow(pool)) {
      callers.setAutoCommit(false);
      call().join(callers, () -> read(callers));
      nextHolder();

      assertRefused("began before the lock", () -> call().run(() -> deposit(callers)));
    }
  }

  @Test
  void writeThatAMethodLeavesOpen_cannotCommitAfterIt() throws Exception {
    start(Setup.H2);
    RuntimeException own = new IllegalArgumentException();
    try (Connection open = borrow(pool)) {
      open.setAutoCommit(false);
      assertRefused("still open", () -> call().run(() -> deposit(open)));

      open.setAutoCommit(false);
      assertThatThrownBy(() ->
              call()
                  .run(() -> {
                    deposit(open);
                    throw own;
                  }))
          .isSameAs(own);
      assertThat(finalBalance()).isZero();
    }
  }

  @Test
  void writeThatIsReturnedToAWellKnownPool_isRolledBack() throws Exception {
    start(Setup.H2);
    var tomcat = new org.apache.tomcat.jdbc.pool.DataSource();
    AutoCloseable _ = closeLater((AutoCloseable) tomcat::close);
    tomcat.setDataSource(pool);
    tomcat.setDefaultAutoCommit(false);
    tomcat.setInitialSize(1);

    call().run(() -> use(tomcat, FenceFixture::deposit));

    assertThat(finalBalance()).isZero();
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void commitBeneathTheProxy_isReported_andLaterWritesAreCheckedAhead(Setup setup)
      throws Exception {
    start(setup);

    assertThatThrownBy(() ->
            plain(it -> {
              deposit(it);
              pool.commitUnseen();
              ledger.supersede(lease);
            }))
        .isInstanceOf(PartlyCommittedException.class);

    nextHolder();
    plain(it -> {
      deposit(it);
      assertThat(ledger.keepsSuccessorOut(lease)).isTrue();
    });
  }

  @Test
  void secondTransaction_mayReadButNotWriteUnderTheRowLockOfTheFirst() throws Exception {
    start(Setup.POSTGRESQL);
    try (Connection callers = borrow(pool)) {
      callers.setAutoCommit(false);
      read(callers);

      assertRefused(
          "second transaction",
          () ->
              call()
                  .join(
                      callers,
                      () -> {
                        read(callers);
                        // The check before a schema switch locks the guard row.
                        execute(callers, "SET LOCAL search_path = " + ledger.schema());
                        use(pool, FenceFixture::read);
                        use(pool, FenceFixture::deposit);
                      }));
    }
  }
}
