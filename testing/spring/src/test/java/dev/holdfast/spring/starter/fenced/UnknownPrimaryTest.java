package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Cluster;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Oracle;
import dev.holdfast.guard.testing.Program;
import dev.holdfast.guard.testing.Program.Op;
import dev.holdfast.guard.testing.Program.Step;
import dev.holdfast.guard.testing.ProgramRun;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Traits;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.guard.testing.WritableReplica;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;
import org.springframework.transaction.annotation.Propagation;

/** The first calls of a process, on a writable server that cannot show that it is a primary. */
@Tag("slow")
class UnknownPrimaryTest {

  private static final Map<Database, Cluster> CLUSTERS = new EnumMap<>(Database.class);

  @AfterAll
  static void stop() {
    CLUSTERS.values().forEach(Cluster::close);
    CLUSTERS.clear();
  }

  @AfterEach
  void clearKey() {
    RoutingTest.TENANT.remove();
  }

  private static Site site(Database database) {
    return new Site(
        CLUSTERS.computeIfAbsent(
            database.assumeAvailable(), it -> new Cluster(DatabaseProgram.valueOf(it.name()))),
        Store.MEMORY);
  }

  private static Bank routingTo(Site site, Target second) {
    return Bank.Setup.on(site, Target.PRIMARY)
        .with(Bank.SHORT_WAIT)
        .wrapped(
            pool -> new RoutingTest.Router(pool, new DriverManagerDataSource(site.url(second))))
        .start();
  }

  /**
   * The predecessor commits beside an outer transaction, for whose sake it may only lock its row.
   */
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void commitBetweenTheReadAndTheFirstWrite_isNotOverwritten(Database database) {
    // The applications use the replica as their primary.
    try (Site site = site(database);
        WritableReplica _ = new WritableReplica(site);
        Bank stale = Bank.Setup.on(site, Target.REPLICA).start();
        Bank next = Bank.Setup.on(site, Target.REPLICA).start()) {
      stale.calls.transactional("b", () -> stale.deposit("b", 1));
      CompletableFuture<Void> read = new CompletableFuture<Void>().orTimeout(1, TimeUnit.MINUTES);
      CompletableFuture<Void> committed =
          new CompletableFuture<Void>().orTimeout(1, TimeUnit.MINUTES);
      FutureTask<Void> successor =
          new FutureTask<>(
              () ->
                  next.calls.transactional(
                      "a",
                      () ->
                          next.deposit(
                              "a",
                              1,
                              () -> {
                                read.complete(null);
                                committed.join();
                              })),
              null);
      stale
          .context
          .getBean(Service.Fenced.class)
          .repeatableRead(
              "a",
              () -> {
                assertThat(stale.balance("a")).isZero();
                next.context.getBean(LockClient.class).raiseTokens(Bank.lease().fencingToken());
                new Thread(successor).start();
                read.join();
                stale.transaction(Propagation.REQUIRES_NEW, false, () -> stale.deposit("a", 100));
              });
      committed.complete(null);

      assertThatThrownBy(() -> successor.get(1, TimeUnit.MINUTES))
          .hasCauseInstanceOf(LockNotAcquiredException.class);
      next.calls.transactional("a", () -> next.deposit("a", 1));
      assertThat(next.committedBalance("a")).isEqualTo(101);
    }
  }

  /** The rollback also removes the token, which lets the predecessor commit. */
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  @CiCases({"POSTGRESQL", "MARIADB"})
  void commitAfterARolledBackFirstWrite_isNotOverwritten(Database database) {
    try (Site site = site(database);
        WritableReplica _ = new WritableReplica(site);
        Wrapper wrapper =
            new Wrapper(
                new Traits(Set.copyOf(Traits.DYNAMIC_DATASOURCE)),
                target -> site.url(Target.REPLICA));
        Bank bank =
            Bank.Setup.on(site, Target.REPLICA).wrapped(pool -> wrapper.dataSource()).start()) {
      Runnable failedDeposit =
          () -> {
            bank.deposit("b", 1);
            throw new ProgramRun.PlannedException();
          };
      Runnable predecessorCommits =
          () -> {
            assertThatThrownBy(() -> wrapper.inScope(failedDeposit))
                .isInstanceOf(ProgramRun.PlannedException.class);
            site.admin(Target.REPLICA)
                .execute((Connection connection) -> {
                  connection.setAutoCommit(false);
                  JdbcGuard.create().check(connection, "a", Bank.lease().fencingToken() - 1);
                  site.admin(Target.REPLICA)
                      .update("UPDATE account SET balance = 100 WHERE id = 'a'");
                  connection.setAutoCommit(true);
                  return true;
                });
          };
      assertThatThrownBy(
              () -> bank.calls.programmatic("a", () -> bank.deposit("a", 1, predecessorCommits)))
          .hasStackTraceContaining("an earlier holder's commit may have replaced");
      assertThat(bank.committedBalance("a")).isEqualTo(100);
    }
  }

  @Test
  void overlappingManualTransactions_onAWrappedPoolWithoutAutoCommit_bothCommit() {
    Traits traits = new Traits(Set.of(Traits.Trait.AUTO_COMMIT_OFF, Traits.Trait.REJECTS_CHECKED));
    try (Site site = site(Database.MYSQL);
        Wrapper wrapper = new Wrapper(traits, site::url);
        Bank bank =
            Bank.Setup.on(site, Target.PRIMARY).wrapped(pool -> wrapper.dataSource()).start()) {
      Step inner = Step.of(Op.MANUAL_COMMIT, List.of(new Step(Op.ADD, "b", 2, List.of())));
      Step outer = Step.of(Op.MANUAL_COMMIT, List.of(new Step(Op.ADD, "a", 1, List.of()), inner));
      ProgramRun run = new ProgramRun(bank, wrapper, () -> {});
      run.execute(new Program(List.of(outer), Program.Caller.PLAIN), bank.fenced(), "a");
      assertThat(run.thrown).isNull();
      assertThat(Site.rows(site.admin(Target.PRIMARY))).containsEntry("a", 1).containsEntry("b", 2);
    }
  }

  /** Leads to its first data source without a key, but declares no default target. */
  static class RouterWithoutDefault extends AbstractRoutingDataSource {
    RouterWithoutDefault(DataSource first, DataSource second) {
      setTargetDataSources(Map.of("first", first, "second", second));
      initialize();
    }

    @Override
    protected Object determineCurrentLookupKey() {
      return Objects.toString(RoutingTest.TENANT.get(), "first");
    }
  }

  @ParameterizedTest
  @CsvSource({
    "MARIADB, SELECT balance FROM account",
    "MARIADB, CALL report()",
    "MYSQL, CALL report()",
    "MYSQL, CREATE TEMPORARY TABLE copy AS SELECT * FROM account"
  })
  void laggingReplica_behindARouterWithoutDefault_isNeitherBelievedNorWritten(
      Database database, String sql) {
    try (Site site = site(database);
        WritableReplica replica = new WritableReplica(site);
        Bank bank =
            Bank.Setup.on(site, Target.PRIMARY)
                .with(Bank.SHORT_WAIT)
                .wrapped(pool ->
                    new RouterWithoutDefault(
                        pool, new DriverManagerDataSource(site.url(Target.REPLICA))))
                .start()) {
      site.admin(Target.PRIMARY).execute("CREATE PROCEDURE report() SELECT balance FROM account");
      replica.pause();
      bank.calls.transactional("a", () -> bank.deposit("a", 5));
      RoutingTest.TENANT.set("second");
      Runnable work =
          () -> {
            bank.jdbc.execute(sql);
            if (sql.startsWith("CREATE")) {
              bank.jdbc.execute("DELETE FROM copy");
            }
          };
      assertThatThrownBy(() -> bank.calls.transactional("a", work)).hasMessageContaining("replica");
      replica.resume();
      Oracle.checkReplica(replica);
      bank.calls.transactional("a", work);
      assertThat(Bank.acceptedToken(site.admin(Target.REPLICA), "a"))
          .isEqualTo(Bank.acceptedToken(site.admin(Target.PRIMARY), "a"));
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void bindInASharedTransaction_doesNotMakeAReplicaPassForAPrimary(Database database) {
    Set<Traits.Trait> traits = new HashSet<>(Traits.DYNAMIC_DATASOURCE);
    traits.add(Traits.Trait.REPLICA);
    try (Site site = site(database);
        WritableReplica replica = new WritableReplica(site);
        Wrapper wrapper = new Wrapper(new Traits(traits), site::url);
        Bank bank =
            Bank.Setup.on(site, Target.PRIMARY)
                .with(Bank.SHORT_WAIT)
                .wrapped(pool -> wrapper.dataSource())
                .start()) {
      replica.pause();
      bank.calls.transactional("a", () -> bank.deposit("a", 5));
      Runnable copy =
          () ->
              bank.jdbc.update(
                  "CREATE TEMPORARY TABLE copy AS SELECT * FROM account WHERE id = ?",
                  statement -> statement.setObject(1, "a"));
      Runnable caller =
          () -> {
            assertThat(bank.balance("a")).isZero();
            bank.calls.programmatic("a", copy);
          };

      assertThatThrownBy(() -> wrapper.inScope(() -> wrapper.routed(Target.REPLICA, caller)))
          .hasMessageContaining("replica");
      assertThat(Bank.acceptedToken(site.admin(Target.REPLICA), "a")).isZero();
    }
  }

  @Test
  void replicaOfAnUnreachablePrimary_isNotRead() {
    AtomicBoolean down = new AtomicBoolean(true);
    try (Site site = site(Database.MARIADB);
        WritableReplica _ = new WritableReplica(site)) {
      DataSource primary =
          new DriverManagerDataSource(site.url(Target.PRIMARY)) {
            @Override
            public Connection getConnection() throws SQLException {
              if (down.get()) {
                throw new SQLException("Connection refused", "08001");
              }
              return super.getConnection();
            }
          };
      try (Bank bank =
          Bank.Setup.on(site, Target.PRIMARY)
              .with("holdfast.jdbc.initialize-schema=never")
              .wrapped(pool ->
                  new RoutingTest.Router(
                      primary, new DriverManagerDataSource(site.url(Target.REPLICA))))
              .start()) {
        RoutingTest.TENANT.set("second");
        assertThatThrownBy(() -> bank.calls.programmatic("a", () -> bank.balance("a")))
            .hasRootCauseMessage("Connection refused");
        down.set(false);
        bank.calls.programmatic("a", () -> assertThat(bank.balance("a")).isZero());
      }
    }
  }

  @Test
  void tenantWithTheSameDatabaseAndLockNames_readsAtOnce_andGetsItsTableAtTheFirstWrite() {
    try (Site site = site(Database.MYSQL);
        Bank bank = routingTo(site, Target.TENANT)) {
      JdbcTemplate tenant = site.admin(Target.TENANT);
      tenant.execute("DROP TABLE holdfast_guard");
      bank.calls.transactional("a", () -> bank.deposit("a", 5));
      RoutingTest.TENANT.set("second");
      bank.calls.programmatic("a", () -> assertThat(bank.balance("a")).isZero());
      assertThat(tenant.queryForList("SHOW TABLES LIKE 'holdfast%'")).isEmpty();
      bank.calls.transactional("a", () -> bank.deposit("a", 1));
      assertThat(Site.rows(tenant)).containsEntry("a", 1);
      assertThat(Bank.acceptedToken(tenant, "a")).isPositive();
    }
  }

  @Test
  void writingFunction_recordsTheToken_butAHarmlessOneDoesNot() {
    try (Site site = site(Database.MYSQL);
        Bank bank = Bank.Setup.on(site, Target.PRIMARY).start()) {
      site.admin(Target.PRIMARY)
          .execute(
              "CREATE FUNCTION pay() RETURNS INT DETERMINISTIC BEGIN UPDATE account SET balance = 5; RETURN 1; END");
      bank.calls.programmatic("a", () -> bank.jdbc.execute("SELECT HEX(balance) FROM account"));
      assertThat(Bank.acceptedToken(bank.externalJdbc, "a")).isZero();
      bank.calls.programmatic("a", () -> bank.jdbc.execute("SELECT pay()"));
      assertThat(Bank.acceptedToken(bank.externalJdbc, "a")).isPositive();
      assertThat(bank.committedBalance("a")).isEqualTo(5);
    }
  }

  /** A restart clears the counters that otherwise reveal it to an unprivileged user. */
  @Test
  void restartedMysqlReplica_isAwaited_andNotWritten() {
    try (Site site = site(Database.MYSQL);
        WritableReplica replica = new WritableReplica(site);
        Bank bank = routingTo(site, Target.REPLICA)) {
      site.admin(Target.REPLICA).execute("FLUSH ENGINE LOGS");
      site.cluster.restart(Target.REPLICA);
      ((SingleConnectionDataSource) site.admin(Target.REPLICA).getDataSource()).resetConnection();
      replica.pause();
      bank.calls.transactional("a", () -> bank.deposit("a", 5));
      RoutingTest.TENANT.set("second");
      assertThatThrownBy(() -> bank.calls.programmatic("a", () -> bank.balance("a")))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("has not caught up");
      assertThat(Bank.acceptedToken(site.admin(Target.REPLICA), "a")).isZero();
      replica.resume();
      replica.catchUp();
      bank.calls.programmatic("a", () -> assertThat(bank.balance("a")).isEqualTo(5));
    }
  }
}
