package dev.holdfast.guard.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.jdbc.PartlyCommittedException;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.guard.testing.ProgramRun.Invoker;
import dev.holdfast.spi.Token;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.time.Duration;
import java.util.Map;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.jdbc.BadSqlGrammarException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * An application that keeps account balances under locks, with what a test needs to watch it and to
 * make its locks stale.
 */
public abstract class AbstractBank implements AutoCloseable {

  public static final String TABLE =
      "CREATE TABLE IF NOT EXISTS account (id VARCHAR(80) PRIMARY KEY, balance INT)";

  public final SpyDataSource spy;

  /** Uses connections that are independent of the application. */
  public final JdbcTemplate externalJdbc;

  // A subclass sets these when its application has started.
  public HikariDataSource pool;
  public JdbcTemplate jdbc;
  public AbstractPlatformTransactionManager manager;

  private final HikariDataSource externalPool = new HikariDataSource();
  private final Store store;

  protected AbstractBank(String url, Store store) {
    this.store = store;
    spy = new SpyDataSource(url);
    externalPool.setJdbcUrl(url);
    externalPool.setMinimumIdle(0);
    externalJdbc = new JdbcTemplate(externalPool);
    externalJdbc.execute(TABLE);
    if (store == Store.SQL_WITH_GUARD_TABLE) {
      createGuardTable();
    }
  }

  public abstract LockClient locks();

  /** Runs work under a lock, without fencing and without a transaction. */
  protected abstract Invoker unfenced();

  /** Runs work under a lock, through the API with which this application fences. */
  protected abstract Invoker fenced();

  /** Runs work in a locked method that declares a transaction, if this application has those. */
  protected Invoker transactional(boolean fenced) {
    throw new UnsupportedOperationException();
  }

  /**
   * Other APIs, by name, that must give the results of a fenced method. Never called on an earlier
   * release.
   */
  protected Map<String, Invoker> alternatives(boolean transactional) {
    return Map.of();
  }

  /** Runs fenced work under a lock, in one transaction or with auto-commit. */
  protected abstract void runFenced(
      String lockName, boolean transactional, Consumer<JdbcTemplate> work);

  /** Whether a fenced call reports with this exception that it has committed nothing. */
  protected boolean claimsRollback(RuntimeException thrown) {
    return thrown instanceof RolledBackException;
  }

  protected boolean claimsPartialCommit(RuntimeException thrown) {
    return thrown instanceof PartlyCommittedException;
  }

  public final void createGuardTable() {
    externalJdbc.execute((Connection connection) -> {
      JdbcGuard.create().createTable(connection);
      return true;
    });
  }

  public boolean hasGuardTable() {
    try {
      externalJdbc.queryForList("SELECT token FROM holdfast_guard");
      return true;
    } catch (BadSqlGrammarException missing) {
      return false;
    }
  }

  /** Ends the client's session in the SQL store; the client learns of it at its next renewal. */
  public void endSession() {
    String id = locks().status().sessions().get(0).id();
    externalJdbc.update(
        "DELETE FROM holdfast_session WHERE id = ?", (Object) id.getBytes(StandardCharsets.UTF_8));
  }

  public String openAccount() {
    return openAccount(UUID.randomUUID().toString());
  }

  public String openAccount(String id) {
    externalJdbc.update("INSERT INTO account VALUES (?, 0)", id);
    return id;
  }

  /** The balance that another connection sees. */
  public int committedBalance(String id) {
    return externalJdbc.queryForObject(
        "SELECT balance FROM account WHERE id = ?", Integer.class, id);
  }

  /**
   * Adds to a balance with a single {@code JdbcTemplate} update, as transaction listeners often do.
   */
  public void add(String id, int amount) {
    jdbc.update("UPDATE account SET balance = balance + ? WHERE id = ?", amount, id);
  }

  public void transaction(Runnable work) {
    transaction(Propagation.REQUIRED, false, work);
  }

  public void transaction(Propagation propagation, boolean readOnly, Runnable work) {
    transaction(
        template -> {
          template.setPropagationBehavior(propagation.value());
          template.setReadOnly(readOnly);
        },
        work);
  }

  public void transaction(Consumer<TransactionTemplate> settings, Runnable work) {
    TransactionTemplate template = new TransactionTemplate(manager);
    settings.accept(template);
    template.executeWithoutResult(status -> work.run());
  }

  public void loseLock(Lease lease) {
    LockClient client = locks();
    try {
      if (store == Store.MEMORY) {
        client.revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
      } else if (lease.isHeld()) {
        // A revocation would wait for a checked row, and a polling client would notice it late.
        endSession();
        client.lock("finds the session ended").run(Duration.ofMinutes(1), _ -> {});
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
    await().pollInterval(Duration.ofMillis(1)).until(() -> !lease.isHeld());
  }

  /**
   * Stores the highest possible fencing token for the lock {@code id}, which makes the current
   * holder's token stale. Simulates a later holder that the current one is unaware of, as after a
   * failover. Without a guard table, the lock must be held.
   */
  public void recordHigherToken(String id) {
    if (!store.hasGuardTable()) {
      // Also ends a value that consecutive grants keep, which is 2 below a token.
      String grant = "UPDATE holdfast_resource SET fence = fence + 1026 WHERE name = ?";
      assertThat(externalJdbc.update(grant, lockKey(id))).isOne();
      return;
    }
    externalJdbc.execute((Connection connection) -> {
      connection.setAutoCommit(false);
      JdbcGuard.create().check(connection, id, Long.MAX_VALUE);
      connection.commit();
      return true;
    });
  }

  private static Object lockKey(String id) {
    return ("L" + id).getBytes(StandardCharsets.UTF_8);
  }

  /** The token that a commit is checked against; for a free lock's row, the last fence value. */
  public long currentToken(String id) {
    if (store.hasGuardTable()) {
      return acceptedToken(externalJdbc, id);
    }
    return externalJdbc.queryForObject(
        "SELECT fence, state FROM holdfast_resource WHERE name = ?",
        (row, number) -> {
          String state = new String(row.getBytes(2), StandardCharsets.UTF_8);
          Matcher holder = Pattern.compile(" seq=(\\d+)").matcher(state);
          return holder.find() ? Token.of(Long.parseLong(holder.group(1)), 0) : row.getLong(1);
        },
        lockKey(id));
  }

  /** Locks the rows that a commit under the lock {@code id} checks, using the given clause. */
  public void lockFencingRows(String id, String clause) {
    if (store.hasGuardTable()) {
      externalJdbc.queryForList("SELECT token FROM holdfast_guard " + clause);
    }
    if (store != Store.MEMORY) {
      externalJdbc.queryForList(
          "SELECT fence FROM holdfast_resource WHERE name = ? " + clause, lockKey(id));
    }
  }

  public static long acceptedToken(JdbcTemplate database, String id) {
    return database.execute(
        (Connection connection) -> JdbcGuard.create().acceptedToken(connection, id).orElse(0));
  }

  public int activeConnections() {
    return pool.getHikariPoolMXBean() == null
        ? 0
        : pool.getHikariPoolMXBean().getActiveConnections();
  }

  public void assertNothingLeaks() {
    assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
    assertThat(TransactionSynchronizationManager.isSynchronizationActive()).isFalse();
    assertThat(activeConnections()).isZero();
  }

  @Override
  public void close() {
    pool.close();
    externalPool.close();
  }
}
