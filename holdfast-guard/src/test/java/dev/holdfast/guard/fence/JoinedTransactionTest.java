package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alibaba.druid.pool.DruidDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A call that joins a transaction which has run statements at READ COMMITTED. */
class JoinedTransactionTest extends FenceFixture {

  @Retention(RetentionPolicy.RUNTIME)
  @ParameterizedTest
  @EnumSource(names = {"H2", "POSTGRESQL", "MARIADB", "MYSQL"})
  private @interface OnEachDatabase {}

  private static final String OUTDATED = "earlier holder's commit";
  private static final String LOCKED = "has locked its row";
  private static final String HIDDEN_DEPOSIT = "SELECT done FROM depositing";

  private Connection callers;

  private void start(Database product) throws Exception {
    if (product == Database.MYSQL) {
      start(closeLater(new Ledger(Setup.MARIADB, product.create())));
    } else {
      start(Setup.valueOf(product.name()));
    }
    begin();
  }

  private void begin() throws SQLException {
    maxWait = Duration.ofMillis(200);
    callers = closeLater(borrow(pool));
    callers.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    callers.setAutoCommit(false);
  }

  private FencedTransaction transaction() throws SQLException {
    return FencedConnection.require(callers).resolve().transaction();
  }

  private FrameworkCall call(Lease held, FencedCall outer) {
    return new FrameworkCall(held, maxWait, fencer, clock, outer);
  }

  /** Returns a call that has joined after a query, and has read. */
  private FrameworkCall joinAndRead() throws SQLException {
    read(callers);
    FrameworkCall joined = call();
    joined.join(callers, () -> read(callers));
    return joined;
  }

  private Connection otherSession() throws SQLException {
    Connection other = closeLater(DriverManager.getConnection(ledger.url));
    other.setAutoCommit(false);
    return other;
  }

  /** Returns the transaction of an earlier holder, which has deposited and passed its check. */
  private Connection predecessorInMidCommit(Lease held) throws SQLException {
    Connection earlier = otherSession();
    JdbcGuard.create().check(earlier, held.name(), 1);
    return earlier;
  }

  /** Runs a new call of the same lease in a transaction of its own, as with REQUIRES_NEW. */
  private void inSecondTransaction(FrameworkCall suspended, String... statements)
      throws SQLException {
    new FrameworkCall(lease, true, maxWait, fencer, clock, null, suspended)
        .run(() ->
            use(
                pool,
                it -> {
                  it.setAutoCommit(false);
                  execute(it, statements);
                  it.commit();
                }));
  }

  /** Ends the lease in the store, without its client's knowledge. */
  private static void loseUnnoticed(Lease held) {
    OwnRequest own = ((StoreLease) held).ownRequest().orElseThrow();
    assertThat(own.session().release(own.resource(), own.id()))
        .succeedsWithin(Duration.ofMinutes(1));
    assertThat(held.isHeld()).isTrue();
  }

  @OnEachDatabase
  void holderThatHasRead_blocksNoSuccessor_andCannotCommitAfterIt(Database product)
      throws Exception {
    start(product);
    joinAndRead();

    assertThat(ledger.keepsSuccessorOut(lease)).isFalse();
    ledger.supersede(lease);
    deposit(callers);

    assertRolledBack(callers::commit);
  }

  @OnEachDatabase
  void commit_storesTheToken_withTheCallersEarlierWrite(Database product) throws Exception {
    start(product);
    deposit(callers);
    call().join(callers, () -> deposit(callers));
    assertThat(ledger.token(lease)).isOne();

    callers.commit();

    assertThat(ledger.balance()).isEqualTo(2);
    assertThat(ledger.token(lease)).isEqualTo(lease.fencingToken());
  }

  @OnEachDatabase
  void predecessorsCommitAfterTheRead_rejectsTheCommit(Database product) throws Exception {
    start(product);
    joinAndRead();

    ledger.depositAsPredecessor(lease);
    execute(callers, "UPDATE account SET balance = 10");

    assertRetryable(OUTDATED, callers::commit);
    assertThat(finalBalance()).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void writeThatAQueryHides_isCheckedToo(Database product) throws Exception {
    start(product);
    read(callers);
    call().join(callers, () -> execute(callers, HIDDEN_DEPOSIT));
    pool.breakpoint =
        step -> {
          if (step.equals("commit")) {
            assertThat(ledger.keepsSuccessorOut(lease)).isTrue();
          }
        };

    callers.commit();

    assertThat(ledger.balance()).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void predecessorThatHasOnlyLockedTheRow_isAwaited_andTheRowIsFreeAfterwards(Database product)
      throws Exception {
    start(product);
    Connection earlier = otherSession();
    execute(
        earlier,
        "SELECT 1 FROM holdfast_guard WHERE resource = '%s' LOCK IN SHARE MODE"
            .formatted(lease.name()),
        Ledger.DEPOSIT);
    clock.duringPause = () -> FencedTransaction.quietly(earlier::commit);

    read(callers);
    call().join(callers, () -> assertThat(read(callers)).isOne());

    assertThat(ledger.keepsSuccessorOut(lease)).isFalse();
    deposit(callers);
    callers.commit();
    assertThat(ledger.balance()).isEqualTo(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "MARIADB", "MYSQL"})
  void writeThatAWrapperWillCommitWithoutACount_needsTheStoresConfirmation(Database product)
      throws Exception {
    start(product);
    callers.close();
    FencedCall.SqlAction write =
        () -> {
          pool.session().setAutoCommit(false);
          use(
              pool,
              it -> {
                deposit(it);
                pool.commitUnseen();
              });
        };
    pool = closeLater(new CarelessPool(ledger.url));
    call().run(write);
    assertThat(finalBalance()).isOne();

    nextHolder();
    loseUnnoticed(lease);
    assertRolledBack(() -> call().run(write));
  }

  @ParameterizedTest
  @EnumSource(names = {"H2", "MARIADB", "MYSQL"})
  void writeUnderAReadLock_needsTheStoresConfirmation(Database product) throws Exception {
    start(product);
    lease = acquire(newLock().readLock());
    plain(FenceFixture::deposit);
    assertThat(ledger.balance()).isOne();

    ledger.admin.update("UPDATE account SET balance = 0");
    loseUnnoticed(lease);
    assertRolledBack(() -> plain(FenceFixture::deposit));
  }

  @Test
  void writeThatAQueryHides_needsTheStoresConfirmation() throws Exception {
    start(Database.MARIADB);
    long checks = checks();
    plain(it -> execute(it, HIDDEN_DEPOSIT));
    assertThat(ledger.balance()).isOne();
    // Only the token has changed the row.
    assertThat(checks()).isEqualTo(checks + 1);

    nextHolder();
    loseUnnoticed(lease);
    assertRolledBack(() -> plain(it -> execute(it, HIDDEN_DEPOSIT)));
  }

  @Test
  @Tag("slow")
  void queries_continueWhileTheStoreIsSilent() throws Exception {
    start(Database.MARIADB);
    // A query that waited this long would outlast the lease.
    maxWait = Duration.ofMinutes(5);
    RedisServer redis = closeLater(RedisServer.start());
    TcpProxy network = closeLater(TcpProxy.ofBytes(redis.host(), redis.port()));
    LockClient client = closeLater(LockClient.connect("redis://127.0.0.1:" + network.port()));
    lease = closeLater(acquire(client.lock("silent")));
    network.blackHole();
    closeLater(network::reset);
    closeLater(network::heal);

    // So would these, if each of them waited for its own question.
    method(it -> {
      for (int i = 0; i < 500; i++) {
        assertThat(read(it)).isZero();
      }
    });

    assertThat(lease.isHeld()).isTrue();
  }

  private long checks() {
    return ledger.admin.queryForObject("SELECT SUM(checks) FROM holdfast_guard", Long.class);
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void commitBesideASnapshotOfTheSameCall_isCounted(Database product) throws Exception {
    start(product);
    callers.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    FrameworkCall outer = joinBeforeAnyStatement();
    long before = checks();

    inSecondTransaction(outer, Ledger.DEPOSIT);

    assertThat(checks()).isEqualTo(before + 1);
    deposit(callers);
    callers.commit();
    assertThat(ledger.balance()).isEqualTo(2);
  }

  private FrameworkCall joinBeforeAnyStatement() throws SQLException {
    FrameworkCall joined = call();
    joined.join(callers, () -> read(callers));
    return joined;
  }

  @OnEachDatabase
  void secondTransactionsOfTheSameLease_write_andTheFirstStillCommits(Database product)
      throws Exception {
    start(product);
    FrameworkCall joined = joinAndRead();

    inSecondTransaction(joined, Ledger.DEPOSIT);
    inSecondTransaction(joined, Ledger.DEPOSIT);
    deposit(callers);
    callers.commit();

    assertThat(ledger.balance()).isEqualTo(3);
  }

  @OnEachDatabase
  void outdatedReadThatASecondTransactionFinds_rejectsItsRetry_andTheFirst(Database product)
      throws Exception {
    start(product);
    FrameworkCall joined = joinAndRead();
    ledger.depositAsPredecessor(lease);

    assertRetryable(OUTDATED, () -> inSecondTransaction(joined, Ledger.DEPOSIT));
    assertRetryable(OUTDATED, () -> inSecondTransaction(joined, Ledger.DEPOSIT));
    assertRetryable(OUTDATED, callers::commit);

    assertThat(finalBalance()).isOne();
  }

  @Test
  void tokenInAnotherSchemasGuardTable_neitherOutdatesNorValidatesTheRead() throws Exception {
    start(Database.POSTGRESQL);
    Ledger tenant = closeLater(new Ledger(Setup.POSTGRESQL));
    tenant.addGuardRow(lease, 1, 50);
    FrameworkCall joined = joinAndRead();

    inSecondTransaction(joined, "SET search_path = " + tenant.schema(), Ledger.DEPOSIT);
    assertThat(tenant.balance()).isOne();

    ledger.depositAsPredecessor(lease);
    deposit(callers);
    assertRetryable(OUTDATED, callers::commit);
    assertThat(ledger.balance()).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void schemaSwitch_storesTheTokenInBothGuardTables(Setup setup) throws Exception {
    start(setup.product);
    Ledger tenant = closeLater(new Ledger(setup));
    tenant.addGuardRow(lease, 1, 50);
    joinAndRead();

    String use = setup.product.isPostgresql() ? "SET LOCAL search_path = " : "USE ";
    execute(callers, use + tenant.schema(), Ledger.DEPOSIT);
    callers.commit();

    assertThat(tenant.balance()).isOne();
    assertThat(List.of(ledger.token(lease), tenant.token(lease)))
        .containsOnly(lease.fencingToken());
  }

  @OnEachDatabase
  void readers_doNotBlockOrOutdateEachOther(Database product) throws Exception {
    start(product);
    lease = newLock().readLock().acquire();
    joinAndRead();
    Connection first = callers;
    begin();
    joinAndRead();

    first.commit();
    deposit(callers);
    callers.commit();
    callers.close();

    assertThat(ledger.balance()).isOne();
  }

  @OnEachDatabase
  void readClaimBesideTheWriteClaimOfItsLease_isNotOutdatedByIt(Database product) throws Exception {
    start(product);
    read(callers);
    FrameworkCall reader = new FrameworkCall(lease, false, maxWait, fencer, clock, null, null);
    reader.join(callers, () -> read(callers));

    call(lease, reader).join(callers, () -> deposit(callers));
    callers.commit();

    assertThat(ledger.balance()).isOne();
  }

  @OnEachDatabase
  void failedJoins_thatAreUndone_leaveTheCallersWorkToCommit(Database product) throws Exception {
    start(product);
    deposit(callers);

    Connection earlier = predecessorInMidCommit(lease);
    Runnable undo = transaction().join(call());
    assertRetryable(LOCKED, transaction()::proveJoined);
    undo.run();
    earlier.rollback();
    deposit(callers);

    ledger.supersede(lease);
    undo = transaction().join(call());
    assertThatThrownBy(transaction()::proveJoined).isInstanceOf(RolledBackException.class);
    undo.run();

    Lease released = acquire(newLock().writeLock());
    undo = transaction().join(call(released, null));
    released.close();
    assertThatThrownBy(transaction()::proveJoined).isInstanceOf(RuntimeException.class);
    undo.run();

    deposit(callers);
    callers.commit();
    assertThat(ledger.balance()).isEqualTo(3);
    assertThat(ledger.token(released)).isOne();
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "POSTGRESQL_LOCK_ROW", "MARIADB_LOCK_ROW"})
  void undoneJoin_isNotChecked_butEarlierAndLaterOnesAre(Setup setup) throws Exception {
    start(setup);
    begin();
    for (boolean losesFirst : List.of(true, false)) {
      nextHolder();
      FrameworkCall first = joinAndRead();
      Lease givenUp = acquire(newLock().writeLock());
      Runnable undo = transaction().join(call(givenUp, first));
      transaction().proveJoined();
      undo.run();
      givenUp.close();
      call(acquire(newLock().writeLock()), first).join(callers, () -> deposit(callers));

      if (losesFirst) {
        ledger.supersede(lease);
        assertThatThrownBy(callers::commit).isInstanceOf(RolledBackException.class);
      } else {
        callers.commit();
      }
      assertThat(ledger.balance()).isEqualTo(losesFirst ? 0 : 1);
    }
  }

  @OnEachDatabase
  void undoneJoinBeforeAnyStatement_leavesNoSnapshot_andKeepsAnEarlierJoin(Database product)
      throws Exception {
    start(product);
    callers.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    FrameworkCall first = call();
    first.join(callers, () -> {});
    Lease givenUp = acquire(newLock().writeLock());
    Runnable undo = transaction().join(call(givenUp, first));
    read(callers);
    undo.run();
    givenUp.close();

    assertThat(transaction().hasRunStatements()).isFalse();
    ledger.admin.update(Ledger.DEPOSIT);
    assertThat(read(callers)).isOne();
    deposit(callers);
    ledger.supersede(lease);
    assertThatThrownBy(callers::commit).isInstanceOf(RuntimeException.class);
    assertThat(ledger.balance()).isOne();
  }

  @OnEachDatabase
  void timeoutBeforeAnyStatement_canBeUndone(Database product) throws Exception {
    start(product);
    predecessorInMidCommit(lease);
    Runnable undo = transaction().join(call());
    assertRetryable(LOCKED, () -> read(callers));
    undo.run();

    deposit(callers);
    callers.commit();

    assertThat(ledger.balance()).isOne();
  }

  @Test
  void timeoutAfterASchemaSwitch_doesNotAbortPostgresqlsTransaction() throws Exception {
    start(Database.POSTGRESQL);
    FrameworkCall first = joinAndRead();
    execute(callers, "SET LOCAL search_path = " + ledger.schema(), Ledger.DEPOSIT);
    Lease blocked = acquire(newLock().writeLock());
    predecessorInMidCommit(blocked);

    Runnable undo = transaction().join(call(blocked, first));
    assertRetryable(LOCKED, transaction()::proveJoined);
    undo.run();
    callers.commit();

    assertThat(ledger.balance()).isOne();
  }

  @Test
  @Tag("slow")
  void timeoutThatRollsTheCallersWorkBack_cannotBeUndone() throws Exception {
    DatabaseServer server =
        closeLater(
            DatabaseServer.startWith(DatabaseProgram.MARIADB, "--innodb-rollback-on-timeout"));
    start(closeLater(new Ledger(Setup.MARIADB, server.raw().createSchema("strict").url())));
    begin();
    deposit(callers);
    predecessorInMidCommit(lease);

    Runnable undo = transaction().join(call());
    assertRetryable(LOCKED, transaction()::proveJoined);
    undo.run();

    assertRetryable(LOCKED, callers::commit);
    assertThat(ledger.balance()).isZero();
  }

  /** The firewall also hides whether MySQL is a replica. */
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void sqlFirewall_acceptsTheStatements(Database product) throws Exception {
    start(product);
    DruidDataSource firewall = closeLater(new DruidDataSource());
    firewall.setUrl(ledger.url);
    firewall.setFilters("wall");
    callers = closeLater(borrow(firewall));
    callers.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    callers.setAutoCommit(false);

    Connection earlier = predecessorInMidCommit(lease);
    read(callers);
    Runnable undo = transaction().join(call());
    assertRetryable(LOCKED, transaction()::proveJoined);
    undo.run();
    earlier.rollback();

    // The second lock has no guard row yet.
    for (Lease held : List.of(lease, newLock().writeLock().acquire())) {
      read(callers);
      call(held, null).join(callers, () -> deposit(callers));
      callers.commit();
    }
    assertThat(ledger.balance()).isEqualTo(2);
  }

  @OnEachDatabase
  void provingAhead_addsNoRoundTrip(Database product) throws Exception {
    start(product);
    List<Integer> counts = new ArrayList<>();
    for (boolean ahead : List.of(false, false, true)) {
      nextHolder();
      List<String> steps = new ArrayList<>();
      read(callers);
      pool.breakpoint = steps::add;
      Runnable _ = transaction().join(call());
      if (ahead) {
        transaction().proveJoined();
        assertThat(steps).isNotEmpty();
      }
      deposit(callers);
      callers.commit();
      counts.add(steps.size());
    }
    // The first call has explored the database.
    assertThat(counts.get(2)).isEqualTo(counts.get(1));
  }
}
