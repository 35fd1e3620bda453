package dev.holdfast.verification.compat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.JdbcFence;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.function.Consumer;

/** A plain JDBC application that fences its own transactions. */
public abstract class JdbcDepositor implements Depositor {

  private final String databaseUrl;
  private final LockClient locks;

  private JdbcDepositor(String databaseUrl, LockClient locks) {
    this.databaseUrl = databaseUrl;
    this.locks = locks;
  }

  abstract void incrementAndCommit(Connection connection, Lease lease, Consumer<String> onStep)
      throws SQLException;

  @Override
  public final void deposit(String account, Consumer<String> onStep) throws Exception {
    Lease lease = locks.lock(account).acquire(Duration.ofSeconds(30));
    try (Connection connection = DriverManager.getConnection(databaseUrl)) {
      Depositor.reach(LOCKED, onStep, lease);
      connection.setAutoCommit(false);
      incrementAndCommit(connection, lease, onStep);
    } finally {
      // Ignores a failed release, which would hide whether the transaction has committed.
      var _ = lease.closeAsync();
    }
  }

  @Override
  public final void close() {
    locks.close();
  }

  /** Checks the lock's row in the SQL store. */
  public static final class WithFence extends JdbcDepositor {

    public WithFence(String databaseUrl, String storeUri) {
      super(databaseUrl, LockClient.connect(storeUri));
    }

    @Override
    void incrementAndCommit(Connection connection, Lease lease, Consumer<String> onStep)
        throws SQLException {
      try (JdbcFence fence = JdbcFence.begin(connection, lease)) {
        Depositor.increment(connection, lease, onStep);
        fence.commit();
      }
    }
  }

  /**
   * Checks the guard table with one version's guard. The lock client is the current one, because
   * release 0.1 has no SQL store.
   */
  static final class WithGuard extends JdbcDepositor {

    private final GuardedWrites guard;

    WithGuard(GuardedWrites guard, String databaseUrl, String storeUri) {
      super(databaseUrl, LockClient.connect(storeUri));
      this.guard = guard;
    }

    @Override
    void incrementAndCommit(Connection connection, Lease lease, Consumer<String> onStep)
        throws SQLException {
      guard.check(connection, lease.name(), lease.fencingToken());
      Depositor.increment(connection, lease, onStep);
      connection.commit();
    }
  }
}
