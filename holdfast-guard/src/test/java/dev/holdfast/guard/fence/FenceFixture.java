package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.fence.call.Framework;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.RolledBackException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.EnumMap;
import java.util.Map;
import java.util.UUID;
import javax.sql.DataSource;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;

/** A holder that works on a {@link Ledger}, through a plain call or a framework's method. */
abstract class FenceFixture {

  /** The tests of a class share these, which is faster than a schema and a client for each. */
  private static final Map<Setup, Ledger> LEDGERS = new EnumMap<>(Setup.class);

  final FrameworkCall.VirtualClock clock = new FrameworkCall.VirtualClock();
  Duration maxWait = Duration.ofSeconds(5);
  Ledger ledger;
  CarelessPool pool;
  FencedDatabase database;
  Fencer fencer;
  Lease lease;
  private final Deque<AutoCloseable> resources = new ArrayDeque<>();

  static Ledger shared(Setup setup) {
    return LEDGERS.computeIfAbsent(setup, Ledger::new);
  }

  void start(Setup setup) throws InterruptedException {
    start(shared(setup));
  }

  void start(Ledger subject) throws InterruptedException {
    ledger = subject;
    pool = closeLater(new CarelessPool(ledger.url));
    forgetHints();
    nextHolder();
  }

  /** For a test that changes the schema. */
  void startAlone(Setup setup) throws InterruptedException {
    start(closeLater(new Ledger(setup)));
  }

  /** An application's first call explores the database. Later ones take a shorter path. */
  void forgetHints() {
    database = FencedDatabase.of(pool);
    fencer = new Fencer("holdfast_guard", false, Fencer.Creation.NEVER, Duration.ZERO, false);
  }

  /** Starts again, with an empty account and another lock. */
  void nextHolder() throws InterruptedException {
    pool.breakpoint = CarelessPool.Breakpoint.NONE;
    ledger.admin.update("UPDATE account SET balance = 0");
    lease = acquire(newLock().writeLock());
  }

  DistributedReadWriteLock newLock() {
    return ledger.locks.readWriteLock(UUID.randomUUID().toString());
  }

  Lease acquire(DistributedLock lock) throws InterruptedException {
    Lease acquired = lock.acquire();
    if (ledger.setup.store.hasGuardTable()) {
      acquired.members().forEach(ledger::addGuardRow);
    }
    return acquired;
  }

  void plain(FencedDatabase.Action<RuntimeException> work) throws SQLException {
    database.run(lease, work);
  }

  FrameworkCall call() {
    return new FrameworkCall(lease, maxWait, fencer, clock, null);
  }

  /** Runs a method that borrows one connection. */
  void method(FencedDatabase.Action<RuntimeException> work) throws SQLException {
    call().run(() -> use(pool, work));
  }

  /** Runs a method that borrows one connection, and commits a transaction on it. */
  void transactionalMethod(FencedDatabase.Action<RuntimeException> work) throws SQLException {
    method(it -> {
      it.setAutoCommit(false);
      work.run(it);
      it.commit();
      it.setAutoCommit(true);
    });
  }

  static void use(DataSource source, FencedDatabase.Action<RuntimeException> work)
      throws SQLException {
    try (Connection connection = borrow(source)) {
      work.run(connection);
    }
  }

  static Connection borrow(DataSource source) throws SQLException {
    return new FencedConnection(source.getConnection(), source, Framework.NONE)
        .newProxy(FenceFixture.class.getClassLoader());
  }

  /** Leaves a transaction open on the session that the next borrower gets. */
  void beginUnseen(String... statements) throws SQLException {
    pool.session().setAutoCommit(false);
    execute(pool.session(), statements);
  }

  HikariDataSource wellKnownPool() {
    HikariDataSource hikari = closeLater(new HikariDataSource());
    hikari.setJdbcUrl(ledger.url);
    hikari.setMaximumPoolSize(1);
    return hikari;
  }

  /** The balance once nothing is left open. */
  int finalBalance() throws SQLException {
    pool.commitLeftovers();
    return ledger.balance();
  }

  static void execute(Connection connection, String... statements) throws SQLException {
    for (String sql : statements) {
      try (Statement statement = connection.createStatement()) {
        statement.execute(sql);
      }
    }
  }

  static void deposit(Connection connection) throws SQLException {
    execute(connection, Ledger.DEPOSIT);
  }

  static int read(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement();
        ResultSet row = statement.executeQuery(Ledger.BALANCE)) {
      row.next();
      return row.getInt(1);
    }
  }

  void assertRolledBack(ThrowingCallable call) throws SQLException {
    assertThatThrownBy(call).isInstanceOf(RolledBackException.class);
    assertThat(finalBalance()).isZero();
  }

  void assertRefused(String reason, ThrowingCallable call) throws SQLException {
    assertThatThrownBy(call)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContainingAll("cannot be fenced", reason);
    assertThat(finalBalance()).isZero();
  }

  static void assertRetryable(String reason, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOf(LockNotAcquiredException.class)
        .hasMessageContaining(reason);
  }

  <T extends AutoCloseable> T closeLater(T resource) {
    resources.push(resource);
    return resource;
  }

  @AfterEach
  void closeResources() throws Exception {
    if (!resources.isEmpty()) {
      try {
        resources.pop().close();
      } finally {
        closeResources();
      }
    }
  }

  @AfterAll
  static void closeLedgers() {
    LEDGERS.values().forEach(Ledger::close);
    LEDGERS.clear();
  }
}
