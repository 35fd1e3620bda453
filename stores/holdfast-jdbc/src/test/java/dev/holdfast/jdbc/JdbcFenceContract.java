package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.StoreFixture.patient;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.logging.Level;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@link JdbcFence} on one kind of database. Each test has its own lock and counter. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class JdbcFenceContract {

  enum Isolation {
    READ_COMMITTED(Connection.TRANSACTION_READ_COMMITTED),
    REPEATABLE_READ(Connection.TRANSACTION_REPEATABLE_READ),
    SERIALIZABLE(Connection.TRANSACTION_SERIALIZABLE);

    final int level;

    Isolation(int level) {
      this.level = level;
    }
  }

  static final Duration WAIT = Duration.ofSeconds(30);

  /** How long a test watches for a grant that must not happen. */
  private static final Duration BLOCKED = Duration.ofMillis(200);

  private final DatabaseProgram program;
  private final String driverOptions;
  private TestTables tables;
  private String counters;
  private LockClient first;
  private LockClient second;

  DatabaseServer server;
  String name;

  /** The application's connection, with auto-commit off. */
  Connection connection;

  Connection observer;

  JdbcFenceContract(DatabaseProgram program, String driverOptions) {
    this.program = program;
    this.driverOptions = driverOptions;
  }

  @BeforeAll
  void start() throws SQLException {
    server = StoreFixture.SHARED.get(program);
    tables = new TestTables(server);
    counters = tables.names().prefix() + "_counter";
    observer = DriverManager.getConnection(server.jdbcUrl());
    execute(observer, "CREATE TABLE " + counters + " (id VARCHAR(80) PRIMARY KEY, n INT)");
    first = client("");
    second = client("");
  }

  @AfterAll
  void stop() throws SQLException {
    if (second != null) {
      first.close();
      second.close();
      observer.close();
      tables.close();
    }
  }

  @BeforeEach
  void openCounter() throws SQLException {
    name = UUID.randomUUID().toString();
    execute(observer, "INSERT INTO %s VALUES ('%s', 0)".formatted(counters, name));
    connection = connect();
  }

  @AfterEach
  void closeConnection() throws SQLException {
    connection.close();
  }

  private LockClient client(String options) {
    return LockClient.connect(patient(tables.uri() + driverOptions + options));
  }

  private Connection connect() throws SQLException {
    Connection opened = DriverManager.getConnection(server.jdbcUrl() + driverOptions);
    opened.setAutoCommit(false);
    return opened;
  }

  static void execute(Connection target, String sql) throws SQLException {
    new Sql(target).update(sql);
  }

  private int read(Connection source) throws SQLException {
    return Integer.parseInt(
        new Sql(source).queryString("SELECT n FROM " + counters + " WHERE id = ?", name));
  }

  private void increment(Connection target) throws SQLException {
    new Sql(target)
        .update("UPDATE " + counters + " SET n = ? WHERE id = ?", read(target) + 1, name);
  }

  private JdbcFence beginAndIncrement(Lease lease) throws SQLException {
    JdbcFence fence = JdbcFence.begin(connection, lease);
    increment(connection);
    return fence;
  }

  private void commitIncrement(Lease lease) throws SQLException {
    try (JdbcFence fence = beginAndIncrement(lease)) {
      fence.commit();
    }
  }

  private void commitIncrementAsReader(Lease lease) throws SQLException {
    try (JdbcFence fence = JdbcFence.beginReader(connection, lease)) {
      increment(connection);
      fence.commit();
    }
  }

  /** Ends a client's session in the database; the client learns of it at its next read. */
  private void endSession(LockClient client) {
    tables.run(t -> t.sessions().delete(client.status().sessions().get(0).id()));
  }

  /**
   * A client that cannot learn of its loss before the database has rejected its commit. Any read
   * would tell it: a renewal, a sweep, or the one that follows a notification.
   */
  private final class UnawareHolder implements AutoCloseable {
    private final TcpProxy network = TcpProxy.ofBytes("127.0.0.1", server.port());
    final LockClient client =
        LockClient.connect(patient(tables.uriThrough(network.port()) + driverOptions + "&ttl=5m"));
    private Runnable beforeNextRollback = () -> {};

    /** The application's connection, for the fence. */
    final Connection fenced =
        StatementInterceptor.beforeRollback(connection, () -> beforeNextRollback.run());

    /** Holds back all of the client's traffic until its commit has been rejected. */
    void cutOff() {
      network.blackHole();
    }

    void assertRejected(JdbcFence fence, Lease lease) throws SQLException {
      List<Boolean> heldAtRollback = new ArrayList<>();
      beforeNextRollback =
          () -> {
            heldAtRollback.add(lease.isHeld());
            // After the rollback, the fence asks the store for the reason.
            network.heal();
          };
      assertThatThrownBy(fence::commit).isInstanceOf(LockLostException.class);
      assertThat(heldAtRollback).startsWith(true);
      // A caller that ignores the exception must not be able to commit the write.
      connection.commit();
      assertThat(read(observer)).isZero();
    }

    @Override
    public void close() {
      try (network) {
        network.heal();
        client.close();
      }
    }
  }

  private static void assertBlocked(CompletableFuture<?> future) {
    assertThatThrownBy(() -> future.get(BLOCKED.toMillis(), MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
  }

  private CompletableFuture<Lease> enqueue(DistributedLock lock) {
    CompletableFuture<Lease> waiter = lock.acquireAsync(WAIT);
    await()
        .pollInterval(Duration.ofMillis(5))
        .until(() -> !first.lock(name).inspect().queue().isEmpty());
    return waiter;
  }

  @ParameterizedTest
  @EnumSource
  void waiterArrivesDuringTheTransaction_checkPasses(Isolation isolation) throws Exception {
    connection.setTransactionIsolation(isolation.level);
    CompletableFuture<Lease> waiter;
    try (Lease lease = first.lock(name).acquire(WAIT);
        JdbcFence fence = beginAndIncrement(lease)) {
      waiter = enqueue(second.lock(name));
      fence.commit();
    }
    waiter.join().close();
    assertThat(read(observer)).isOne();
  }

  @ParameterizedTest
  @EnumSource
  void sharedGrantBeforeTheCheck_rejectsAHolderThatIsUnaware(Isolation isolation) throws Exception {
    assertGrantRejectsUnawareHolder(isolation, second.readWriteLock(name).readLock());
  }

  @ParameterizedTest
  @EnumSource
  void exclusiveGrantBeforeTheCheck_rejectsAHolderThatIsUnaware(Isolation isolation)
      throws Exception {
    assertGrantRejectsUnawareHolder(isolation, second.lock(name));
  }

  private void assertGrantRejectsUnawareHolder(Isolation isolation, DistributedLock successor)
      throws Exception {
    connection.setTransactionIsolation(isolation.level);
    try (UnawareHolder holder = new UnawareHolder()) {
      Lease lease = holder.client.lock(name).acquire(WAIT);
      try (JdbcFence fence = JdbcFence.begin(holder.fenced, lease)) {
        increment(connection);
        holder.cutOff();
        // On PostgreSQL, the check must follow this change of the row to the grant after it.
        enqueue(first.lock(name)).cancel(false);
        endSession(holder.client);
        successor.acquire(WAIT).close();
        holder.assertRejected(fence, lease);
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void grantAfterTheCheck_waitsForTheCommit(Isolation isolation) throws Exception {
    connection.setTransactionIsolation(isolation.level);
    LockClient holder = client("");
    try (holder;
        JdbcFence fence = beginAndIncrement(holder.lock(name).acquire(WAIT))) {
      fence.check();
      endSession(holder);
      CompletableFuture<Lease> successor = second.lock(name).acquireAsync(WAIT);
      assertBlocked(successor);
      connection.commit();
      try (Lease unusedLease = successor.join()) {
        assertThat(read(observer)).isOne();
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void grantCommittingDuringTheCheck_rejectsIt(Isolation isolation) throws Exception {
    connection.setTransactionIsolation(isolation.level);
    LockClient holder = client("");
    try (holder;
        JdbcFence fence = beginAndIncrement(holder.lock(name).acquire(WAIT));
        Connection granting = connect()) {
      // The write of a grant, held open: the fence column changes, and the holder's entry is gone.
      new Sql(granting)
          .update(
              "UPDATE %s SET version = version + 1, fence = fence + 1024, state = '' WHERE name = ?"
                  .formatted(tables.names().resource()),
              new RowKey('L', name).bytes());
      CompletableFuture<Throwable> outcome =
          CompletableFuture.supplyAsync(
              () -> catchThrowable(fence::commit), task -> new Thread(task).start());
      assertBlocked(outcome);
      granting.commit();
      assertThat(outcome.join()).isInstanceOf(LockLostException.class);
      assertThat(read(observer)).isZero();
    }
  }

  @ParameterizedTest
  @EnumSource
  void leaseEndsBetweenCheckAndCommit_nextThreadWaitsForTheCommit(Isolation isolation)
      throws Exception {
    connection.setTransactionIsolation(isolation.level);
    Lease lease = first.lock(name).acquire(WAIT);
    CompletableFuture<Lease> nextThread = first.lock(name).acquireAsync(WAIT);
    try (JdbcFence fence = beginAndIncrement(lease)) {
      fence.check();
      CompletableFuture<Void> release = lease.closeAsync();
      assertBlocked(nextThread);
      connection.commit();
      release.join();
    }
    try (Lease _ = nextThread.join()) {
      assertThat(read(observer)).isOne();
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  @CiCases("REPEATABLE_READ")
  void writeWaitsForACheckedRow_renewalsAndOtherNamesProceed(Isolation isolation) throws Exception {
    connection.setTransactionIsolation(isolation.level);
    try (LockClient holder = client("&ttl=6s");
        Lease other = holder.lock(name + "'").acquire(WAIT)) {
      Lease lease = holder.lock(name).acquire(WAIT);
      CompletableFuture<Lease> nextThread = holder.lock(name).acquireAsync(WAIT);
      try (JdbcFence fence = JdbcFence.begin(connection, lease, WAIT)) {
        increment(connection);
        fence.check();
        var _ = lease.closeAsync();
        String expiry = expiryOf(holder);
        await().pollInterval(Duration.ofMillis(20)).until(() -> !expiryOf(holder).equals(expiry));
        holder.lock(name + "''").acquire(WAIT).close();
        assertThat(nextThread).isNotDone();
        assertThat(other.isHeld()).isTrue();
        connection.commit();
      }
      nextThread.join().close();
    }
    assertThat(read(observer)).isOne();
  }

  private String expiryOf(LockClient client) throws SQLException {
    return new Sql(observer)
        .queryString(
            "SELECT expires FROM " + tables.names().session() + " WHERE id = ?",
            client.status().sessions().get(0).id().getBytes(UTF_8));
  }

  @ParameterizedTest
  @EnumSource
  void readLease_passesBesideOtherReaders_andFailsAfterAWriter(Isolation isolation)
      throws Exception {
    connection.setTransactionIsolation(isolation.level);
    try (UnawareHolder holder = new UnawareHolder()) {
      Lease lease = holder.client.readWriteLock(name).readLock().acquire(WAIT);
      try (JdbcFence fence = JdbcFence.beginReader(connection, lease)) {
        read(connection);
        second.readWriteLock(name).readLock().acquire(WAIT).close();
        fence.commit();
      }
      try (JdbcFence fence = JdbcFence.beginReader(holder.fenced, lease, WAIT)) {
        increment(connection);
        holder.cutOff();
        endSession(holder.client);
        second.lock(name).acquire(WAIT).close();
        second.readWriteLock(name).readLock().acquire(WAIT).close();
        holder.assertRejected(fence, lease);
      }
    }
  }

  @Test
  @SuppressWarnings("LockNotBeforeTry") // The order of the unlocks is under test.
  void downgrade_rejectsTheOpenWrite_andLeavesAReadLease() throws Exception {
    connection.setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    DistributedReadWriteLock lock = first.readWriteLock(name);
    lock.writeLock().lock();
    Lease lease = lock.writeLock().currentLease().orElseThrow();
    lock.readLock().lock();
    JdbcFence fence = beginAndIncrement(lease);
    lock.writeLock().unlock();
    try (Lease otherReader = second.readWriteLock(name).readLock().acquire(WAIT)) {
      try (fence) {
        assertThatThrownBy(fence::commit).hasMessageContaining("use beginReader");
      }
      commitIncrementAsReader(lease);
      commitIncrementAsReader(otherReader);
    }
    lock.readLock().unlock();
    assertThat(read(observer)).isEqualTo(2);
  }

  @Test
  @SuppressWarnings("LockNotBeforeTry") // The order of the unlocks is under test.
  void readLeaseInsideAWriteLock_andAHandedOffLease_pass() throws Exception {
    Lease earlier = first.lock(name).acquire(WAIT);
    CompletableFuture<Lease> next = first.lock(name).acquireAsync(WAIT);
    earlier.close();
    try (Lease lease = next.join()) {
      commitIncrement(lease);
    }
    DistributedReadWriteLock lock = first.readWriteLock(name);
    lock.writeLock().lock();
    lock.readLock().lock();
    commitIncrementAsReader(lock.readLock().currentLease().orElseThrow());
    lock.readLock().unlock();
    lock.writeLock().unlock();
    assertThat(read(observer)).isEqualTo(2);
  }

  @Test
  void multiLock_isRejectedIfOneMemberIsLost() throws Exception {
    try (UnawareHolder holder = new UnawareHolder()) {
      Lease lease = first.multiLock(holder.client.lock(name + "'"), first.lock(name)).acquire(WAIT);
      try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
        fence.commit();
      }
      try (JdbcFence fence = JdbcFence.begin(holder.fenced, lease)) {
        increment(connection);
        holder.cutOff();
        endSession(holder.client);
        second.lock(name + "'").acquire(WAIT).close();
        holder.assertRejected(fence, lease);
      }
      assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
    }
  }

  @Test
  void grantThatARestoreHasLost_isRejected() throws Exception {
    try (UnawareHolder holder = new UnawareHolder()) {
      Lease lease = holder.client.lock(name).acquire(WAIT);
      try (JdbcFence fence = JdbcFence.begin(holder.fenced, lease)) {
        increment(connection);
        holder.cutOff();
        tables.deleteRow(new RowKey('L', name));
        holder.assertRejected(fence, lease);
      }
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("slow")
  @CiCases("true")
  void idleTransaction_isEndedAfterTheTtl_whichFreesItsRows(boolean checked) throws Exception {
    LockClient holder = client("&ttl=3s");
    try (holder) {
      JdbcFence fence = beginAndIncrement(holder.lock(name).acquire(WAIT));
      if (checked) {
        fence.check();
      }
      endSession(holder);
      try (Lease lease = second.lock(name).acquire(WAIT);
          Connection successor = connect();
          JdbcFence successorFence = JdbcFence.begin(successor, lease)) {
        increment(successor);
        successorFence.commit();
      }
      assertThatThrownBy(connection::commit).isInstanceOf(SQLException.class);
    }
    assertThat(read(observer)).isOne();
  }

  @Test
  void idleTimeout_isNeverRaised_andIsRestored() throws Exception {
    boolean postgres = program == DatabaseProgram.POSTGRESQL;
    String query =
        postgres
            ? "SHOW idle_in_transaction_session_timeout"
            : "SELECT CONCAT(@@wait_timeout, 's')";
    execute(
        connection,
        postgres ? "SET idle_in_transaction_session_timeout = '50s'" : "SET wait_timeout = 50");
    connection.commit();
    List<String> seen = new ArrayList<>();
    try (Lease lease = first.lock(name).acquire(WAIT)) {
      try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
        seen.add(new Sql(connection).queryString(query));
        fence.commit();
      }
      try (JdbcFence _ = JdbcFence.begin(connection, lease, Duration.ofDays(400))) {
        seen.add(new Sql(connection).queryString(query));
      }
      JdbcFence outer = JdbcFence.begin(connection, lease);
      JdbcFence inner = JdbcFence.begin(connection, lease, Duration.ofSeconds(10));
      outer.close();
      inner.close();
    }
    seen.add(new Sql(connection).queryString(query));
    assertThat(seen).containsExactly("30s", "50s", "50s");
  }

  @Test
  void frameworkCommitsAfterTheCheck_closeNeitherRollsBackNorThrows() throws Exception {
    try (Lease lease = first.lock(name).acquire(WAIT)) {
      try (JdbcFence closedBeforeTheCommit = beginAndIncrement(lease)) {
        closedBeforeTheCommit.check();
      }
      connection.commit();
      try (JdbcFence closedAfterTheConnection = beginAndIncrement(lease)) {
        closedAfterTheConnection.check();
        connection.commit();
        connection.close();
      }
    }
    assertThat(read(observer)).isEqualTo(2);
  }

  @Test
  void commitAfterAKnownLoss_saysThatTheTransactionWasRolledBack() throws Exception {
    try (LockClient holder = client("")) {
      Lease lease = holder.lock(name).acquire(WAIT);
      try (JdbcFence fence = beginAndIncrement(lease)) {
        endSession(holder);
        // Any read tells the client that its session has ended.
        var _ = holder.lock(name + "'").isLocked();
        Waits.await("the loss").until(() -> !lease.isHeld());

        assertThatThrownBy(fence::commit)
            .isInstanceOf(LockLostException.class)
            .hasFieldOrPropertyWithValue("reason", LossReason.STORE_SAID)
            .hasMessageContaining("was lost (STORE_SAID), so the transaction was rolled back")
            .hasMessageNotContaining("start the work");
      }
    }
    connection.commit();
    assertThat(read(observer)).isZero();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void commitInsideTheFence_isStored_andWarnsOnce(boolean fenceCommits) throws Exception {
    try (LogCapture log = LogCapture.ofAllLevels();
        LockClient holder = client("");
        Lease lease = holder.lock(name).acquire(WAIT)) {
      commitIncrement(lease);
      beginAndIncrement(lease).close();
      assertThat(log.printed()).noneMatch(it -> it.contains(name + "' ended"));
      for (int i = 0; i < 2; i++) {
        try (JdbcFence fence = beginAndIncrement(lease)) {
          connection.commit();
          if (fenceCommits) {
            fence.commit();
          }
        }
      }
      assertThat(log.printed())
          .filteredOn(
              it -> it.contains(Level.WARNING.getLocalizedName()) && it.contains(name + "' ended"))
          .hasSize(1);
    }
    assertThat(read(observer)).isEqualTo(3);
  }

  @Test
  void failedCheckAfterACheckedCommit_claimsNoRollback() throws Exception {
    Lease lease = first.lock(name).acquire(WAIT);
    try (JdbcFence fence = beginAndIncrement(lease)) {
      fence.check();
      connection.commit();
      increment(connection);
      lease.close();
      assertThatThrownBy(fence::check)
          .isInstanceOf(LockLostException.class)
          .hasMessageNotContaining("rolled back");
    }
    connection.commit();
    assertThat(read(observer)).isOne();
  }

  @Test
  void check_keepsTheApplicationsSavepoints() throws Exception {
    try (Lease lease = first.lock(name).acquire(WAIT);
        JdbcFence fence = beginAndIncrement(lease)) {
      Savepoint savepoint = connection.setSavepoint();
      increment(connection);
      fence.check();
      connection.rollback(savepoint);
      fence.commit();
    }
    assertThat(read(observer)).isOne();
  }

  @Test
  void readOnlyConnection_canBeginAndClose() throws Exception {
    connection.setReadOnly(true);
    try (Lease lease = first.readWriteLock(name).readLock().acquire(WAIT);
        JdbcFence _ = JdbcFence.beginReader(connection, lease)) {
      assertThat(read(connection)).isZero();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"lease", "thread", "multi"})
  @SuppressWarnings("LockNotBeforeTry") // The time of the unlock is under test.
  void releaseBeforeTheCommit_returnsAndWarns_andTheWaiterSeesTheWrite(String kind)
      throws Exception {
    try (LogCapture log = LogCapture.ofAllLevels();
        LockClient holder = client("")) {
      DistributedLock lock =
          kind.equals("multi")
              ? holder.multiLock(holder.lock(name), holder.lock(name + "'"))
              : holder.lock(name);
      boolean owned = kind.equals("thread");
      if (owned) {
        lock.lock();
      }
      Lease lease = owned ? lock.currentLease().orElseThrow() : lock.acquire(WAIT);
      Runnable release = owned ? lock::unlock : lease::close;
      CompletableFuture<Lease> waiter = enqueue(second.lock(name));
      try (JdbcFence fence = beginAndIncrement(lease)) {
        fence.check();
      }
      release.run();
      assertThat(log.printed())
          .anyMatch(it -> it.contains(name) && it.contains("Commit before closing"));
      assertThat(waiter).isNotDone();
      connection.commit();
      try (Lease _ = waiter.join()) {
        assertThat(read(observer)).isOne();
      }
    }
  }

  @Test
  void releaseOfACheckedLease_isNotOvertakenByTheNextRequest() throws Exception {
    for (int i = 0; i < 10; i++) {
      Lease lease = first.lock(name).acquire(Duration.ZERO);
      try (JdbcFence fence = beginAndIncrement(lease)) {
        fence.check();
      }
      connection.commit();
      var _ = lease.closeAsync();
    }
    assertThat(read(observer)).isEqualTo(10);
  }

  @Test
  void releaseAfterTheCommit_isStillAwaited() throws Exception {
    try (LogCapture log = LogCapture.ofAllLevels()) {
      try (Lease lease = first.lock(name).acquire(WAIT)) {
        try (JdbcFence fence = beginAndIncrement(lease)) {
          fence.check();
        }
        connection.commit();
      }
      assertThat(second.lock(name).isLocked()).isFalse();
      assertThat(log.printed()).noneMatch(it -> it.contains(name + "' was closed"));
    }
  }

  @Test
  void closeWithoutACommit_rollsBack() throws Exception {
    try (Lease lease = first.lock(name).acquire(WAIT)) {
      JdbcFence fence = beginAndIncrement(lease);
      fence.close();
      assertThatThrownBy(fence::commit).isInstanceOf(IllegalStateException.class);
    }
    connection.commit();
    assertThat(read(observer)).isZero();
  }

  @Test
  void snapshotOlderThanTheLease_isRejected() throws Exception {
    connection.setTransactionIsolation(Connection.TRANSACTION_REPEATABLE_READ);
    first.lock(name).acquire(WAIT).close();
    read(connection);
    increment(observer);
    try (Lease lease = first.lock(name).acquire(WAIT);
        JdbcFence fence = JdbcFence.begin(connection, lease)) {
      assertThat(read(connection)).isZero();
      Throwable failure = catchThrowable(fence::commit);
      if (program == DatabaseProgram.POSTGRESQL) {
        assertThat(failure).hasFieldOrPropertyWithValue("SQLState", "40001");
      } else {
        assertThat(failure).hasMessageContaining("Begin the transaction after acquiring");
      }
    }
  }

  /** A reader's fence value would also be admitted by the other database's row of that name. */
  @Test
  void leaseFromAnotherDatabase_isRefused_whetherOrNotThisOneHasLockTables() throws Exception {
    String schema = tables.names().prefix() + "_other";
    execute(observer, "CREATE SCHEMA " + schema);
    String uri =
        program == DatabaseProgram.POSTGRESQL
            ? server.jdbcUrl() + "&currentSchema=" + schema
            : server.jdbcUrl().replace("/holdfast?", "/" + schema + "?");
    for (String prefix : List.of(tables.names().prefix(), "elsewhere")) {
      try (LockClient other =
              LockClient.connect(patient(uri + "&createTables=true&prefix=" + prefix));
          Lease _ = first.readWriteLock(name).readLock().acquire(WAIT);
          Lease lease = other.readWriteLock(name).readLock().acquire(WAIT)) {
        second.readWriteLock(name).readLock().acquire(WAIT).close();
        assertThatThrownBy(() -> commitIncrementAsReader(lease))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("For another database, use a JdbcGuard");
      }
    }
    assertThat(read(observer)).isZero();
  }

  @Test
  void invalidArguments_areRefused() throws Exception {
    try (LockClient memory = LockClient.connect("memory:");
        Lease foreign = memory.lock(name).acquire(WAIT)) {
      assertThatThrownBy(() -> JdbcFence.begin(connection, foreign))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("not the lease of a lock in the SQL store");
    }
    Lease lease = first.lock(name).acquire(WAIT);
    assertThatThrownBy(() -> JdbcFence.begin(observer, lease))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("auto-commit");
    assertThatThrownBy(() -> JdbcFence.begin(connection, lease, Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
    lease.close();
    assertThatThrownBy(() -> JdbcFence.begin(connection, lease))
        .isInstanceOf(LockLostException.class);
  }
}
