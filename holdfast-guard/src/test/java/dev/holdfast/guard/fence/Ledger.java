package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.AbstractBank;
import dev.holdfast.guard.testing.Store;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/** A schema with one account, as other holders of its lock see and change it. */
final class Ledger implements AutoCloseable {

  static final String DEPOSIT = "UPDATE account SET balance = balance + 1";
  static final String BALANCE = "SELECT balance FROM account";

  final Setup setup;
  final String url;
  final JdbcTemplate admin;
  final LockClient locks;
  private final SingleConnectionDataSource session;

  /** On a server, the function {@code deposit} and the view {@code depositing} write too. */
  Ledger(Setup setup) {
    this(setup, setup.createSchema());
    if (setup != Setup.H2) {
      String body =
          setup.product.isPostgresql()
              ? "LANGUAGE sql AS '%s RETURNING 1'"
              : "BEGIN %s; RETURN 1; END";
      admin.execute("CREATE FUNCTION deposit() RETURNS INT " + body.formatted(DEPOSIT));
      admin.execute("CREATE VIEW depositing AS SELECT deposit() AS done");
    }
  }

  Ledger(Setup setup, String url) {
    this.setup = setup;
    this.url = url;
    session = new SingleConnectionDataSource(url, true);
    admin = new JdbcTemplate(session);
    admin.execute("CREATE TABLE account (id INT PRIMARY KEY, balance INT)");
    admin.execute("INSERT INTO account VALUES (1, 0)");
    if (setup.store.hasGuardTable()) {
      createGuardTable();
    }
    // No renewal happens during a test, so the client never notices a changed row.
    locks =
        LockClient.builder(setup.store == Store.MEMORY ? "memory:" : url + "&createTables=true")
            .sessionTtl(Duration.ofMinutes(30))
            .connect();
  }

  void createGuardTable() {
    admin.execute((Connection connection) -> {
      JdbcGuard.create().createTable(connection);
      return true;
    });
  }

  String schema() {
    return admin.execute(
        (Connection it) -> setup.product.isPostgresql() ? it.getSchema() : it.getCatalog());
  }

  int balance() {
    return admin.queryForObject(BALANCE, Integer.class);
  }

  long token(Lease lease) {
    return AbstractBank.acceptedToken(admin, lease.name());
  }

  /** Adds the guard row of an earlier holder, whose token is 1. */
  void addGuardRow(Lease lease) {
    addGuardRow(lease, 1, 1);
  }

  void record(Lease lease, long token) {
    String sql = "UPDATE holdfast_guard SET token = ?, checks = checks + 1 WHERE resource = ?";
    assertThat(admin.update(sql, token, guardKey(lease))).isOne();
  }

  /** Commits a deposit of the earlier holder, which is unaware that it has lost the lock. */
  void depositAsPredecessor(Lease lease) {
    assertThat(token(lease)).isOne();
    record(lease, 1);
    admin.update(DEPOSIT);
  }

  /** Deletes all guard rows, as if they had not changed for a week. */
  void prune() {
    FutureTask<Long> pruning =
        new FutureTask<>(() -> {
          JdbcGuard.create().prune(session, Duration.ofDays(7));
          admin.update("UPDATE holdfast_guard_seen SET seen_at = 0");
          return JdbcGuard.create().prune(session, Duration.ofDays(7));
        });
    // Pruning refuses to run on the thread of a fenced call.
    new Thread(pruning).start();
    assertThat(pruning).succeedsWithin(Duration.ofMinutes(1)).isNotEqualTo(0L);
  }

  /** Stores a missing guard row. */
  void addGuardRow(Lease lease, long token, long checks) {
    admin.update("INSERT INTO holdfast_guard VALUES (?, ?, ?)", guardKey(lease), token, checks);
  }

  /** Leaves the trace of a later holder. The lease's client does not notice. */
  void supersede(Lease lease) {
    if (setup.store.hasGuardTable()) {
      record(lease, lease.fencingToken() + 1);
    } else {
      supersedeInLockRow(lease);
    }
  }

  void supersedeInLockRow(Lease lease) {
    // Also ends a value that consecutive grants keep, which is 2 below a token.
    String sql = "UPDATE holdfast_resource SET fence = fence + 1026 WHERE name = ?";
    assertThat(admin.update(sql, lockKey(lease))).isOne();
  }

  /** After a restore, another request can get the sequence number of a lost grant. */
  void giveGrantToAnotherRequest(Lease lease) {
    String sql = "UPDATE holdfast_resource SET state = REPLACE(state, ?, ?) WHERE name = ?";
    assertThat(admin.update(sql, "\nid=", "\nid=other", lockKey(lease))).isOne();
  }

  void deleteLockRow(Lease lease) {
    assertThat(admin.update("DELETE FROM holdfast_resource WHERE name = ?", lockKey(lease)))
        .isOne();
  }

  /** Whether {@link #supersede} would have to wait for a transaction. */
  boolean keepsSuccessorOut(Lease lease) {
    boolean guarded = setup.store.hasGuardTable();
    String row = guarded ? "holdfast_guard WHERE resource" : "holdfast_resource WHERE name";
    // Raising a token changes no key, so PostgreSQL's weakest row lock would not delay it.
    String mode = guarded && setup.product.isPostgresql() ? "NO KEY UPDATE" : "UPDATE";
    return admin
        .queryForList(
            "SELECT 1 FROM " + row + " = ? FOR " + mode + " SKIP LOCKED",
            guarded ? guardKey(lease) : lockKey(lease))
        .isEmpty();
  }

  private Object guardKey(Lease lease) {
    return setup.product.isPostgresql()
        ? lease.name()
        : lease.name().getBytes(StandardCharsets.UTF_8);
  }

  private static Object lockKey(Lease lease) {
    return ("L" + lease.name()).getBytes(StandardCharsets.UTF_8);
  }

  @Override
  public void close() {
    locks.close();
    session.destroy();
  }
}
