package dev.holdfast.guard.testing;

import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.ProgramRun.Invoker;
import dev.holdfast.guard.testing.Traits.Trait;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.awaitility.core.ConditionTimeoutException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** One run of a program from fresh rows, possibly with a lost lock, and its effects. */
final class Trial {

  /** How long a replica stays behind after the call's first statement there. */
  private static final long LAG_MILLIS = 60;

  /** What the trials of one wrapper share. */
  record Rig(
      Site site,
      WritableReplica replica,
      Wrapper wrapper,
      AbstractBank bank,
      Applications applications) {

    AbstractBank rival() {
      return site.rival(wrapper.traits.home(), applications);
    }
  }

  /**
   * A lost lock. It happens at the given step boundary, or that many statements later, which
   * reaches the gaps between Holdfast's own statements.
   */
  record Loss(int step, int statements, boolean noticed, String row, boolean transactional) {}

  final ProgramRun run;

  /** Of an unfenced run: the committed rows at each step boundary, and at the end. */
  final List<Map<String, Integer>> history = new ArrayList<>();

  /** Each of the application's statements, with the settings under which it ran. */
  final List<Map<String, String>> settings = new ArrayList<>();

  /** The settings of the connections that are back in the pool. */
  Set<Map<String, String>> idleSettings = Set.of();

  final List<String> trace = new ArrayList<>();
  Map<String, Integer> rows = Map.of();

  /** Null unless the lock was lost. */
  Successor successor;

  boolean acknowledged;

  /** Whether the program wrote in a read-only transaction, which is a mistake. */
  boolean wroteReadOnly;

  private final Rig rig;
  private final Program program;
  private final String lockName;
  private final Traits traits;
  private final PoolGroup pools;
  private final Target home;
  private boolean unfenced;
  private Loss pending;
  private int steps;
  private int statements;
  private CompletableFuture<Void> lag;

  Trial(Rig rig, Program program, String lockName) {
    this.rig = rig;
    this.program = program;
    this.lockName = lockName;
    traits = rig.wrapper().traits;
    pools = rig.wrapper().pools;
    home = traits.home();
    run = new ProgramRun(rig.bank(), rig.wrapper(), this::betweenSteps);
  }

  void runUnfenced(Invoker invoker) throws SQLException {
    unfenced = true;
    execute(invoker);
    history.add(rows);
  }

  /** The lock stays held if {@code loss} is null. */
  void runFenced(Invoker invoker, Loss loss) throws SQLException {
    pending = loss;
    execute(invoker);
  }

  boolean hasResultsOf(Trial other) {
    return run.outcome().equals(other.run.outcome())
        && rows.equals(other.rows)
        && run.seen.equals(other.run.seen);
  }

  boolean hasGuardTable() {
    return rig.site().store.hasGuardTable() || home == Target.TENANT;
  }

  boolean claimsRollback() {
    return rig.bank().claimsRollback(run.thrown);
  }

  boolean claimsPartialCommit() {
    return rig.bank().claimsPartialCommit(run.thrown);
  }

  boolean readStaleRow() {
    return run.seen.stream().anyMatch(it -> it.endsWith("=-1"));
  }

  boolean reachedReplica() {
    return lag != null;
  }

  private void execute(Invoker invoker) throws SQLException {
    boolean lags = !unfenced && traits.has(Trait.REPLICA);
    prepare(lags);
    Thread holder = Thread.currentThread();
    rig.wrapper().bypassesReplica = unfenced;
    rig.wrapper().tenancy.lockLost = false;
    rig.wrapper().listener =
        (target, sql) -> {
          if (Thread.currentThread().equals(holder)) {
            beforeStatement(target, sql);
          }
        };
    rig.wrapper().observer =
        (sql, connection) -> {
          if (Thread.currentThread().equals(holder) && sql.contains(" account")) {
            observe(sql, connection);
          }
        };
    try {
      run.execute(program, invoker, lockName);
    } finally {
      rig.wrapper().listener = (target, sql) -> {};
      if (lag != null) {
        lag.join();
      } else if (lags) {
        rig.replica().resume();
      }
    }
    requireConnectionsBack();
    if (traits.has(Trait.SHARES) && !program.find(Program.Op.READ_ONLY).isEmpty()) {
      // Even unfenced, such a program can return its connection in a read-only transaction.
      pools.evictConnections();
    }
    if (successor != null) {
      recover();
    }
    rows = Site.rows(rig.site().admin(home));
    idleSettings = pools.idleSettings();
  }

  private void prepare(boolean lags) throws SQLException {
    JdbcTemplate admin = rig.site().admin(home);
    if (traits.has(Trait.NEW_CONNECTIONS) || traits.losesReset()) {
      pools.evictConnections();
    }
    boolean oldSnapshot = !unfenced && traits.has(Trait.POOL_RUNS_TEST_QUERY);
    if (lags || oldSnapshot) {
      // Only a stale read can return this value.
      admin.update("UPDATE account SET balance = -1");
    }
    if (traits.has(Trait.POOL_RUNS_TEST_QUERY)) {
      // SHOW takes no snapshot, which would make the unfenced run wrong.
      String show =
          traits.database().isPostgresql() ? "SHOW timezone" : "SHOW VARIABLES LIKE 'time_zone'";
      pools.runTestQuery(oldSnapshot ? "SELECT beat FROM heartbeat" : show);
    }
    if (lags) {
      rig.replica().pause();
    }
    // A call that cannot commit its token first waits only for the commits of earlier holders.
    boolean recordsLate =
        traits.hidesReplication()
            || program.caller() != Program.Caller.PLAIN
            || (traits.database().isPostgresql() && traits.setsTenant());
    if (oldSnapshot || (lags && recordsLate)) {
      resetRowsAsEarlierHolder();
    } else {
      admin.update("UPDATE account SET balance = 0");
    }
  }

  private void observe(String sql, Connection connection) throws SQLException {
    Map<String, String> found = Settings.of(connection, traits.database());
    if (unfenced && traits.has(Trait.POOL_SETS_SCHEMA)) {
      // A rollback undoes the pool's choice, unless fencing has committed it.
      found.remove(Settings.SEARCH_PATH, "\"$user\", public");
    }
    if (unfenced && TransactionSynchronizationManager.isCurrentTransactionReadOnly()) {
      // The driver does not apply Spring's declaration to a transaction that has already begun.
      found.remove(Settings.READ_ONLY, "off");
    }
    if (unfenced
        && traits.losesReset()
        && traits.has(Trait.HIBERNATE_PROVIDER)
        && found.remove("app.tenant", "")) {
      // Fencing makes Hibernate borrow when its transaction begins, and the tenant then stays.
      found.remove("lock_timeout");
    }
    found.put("SQL", sql);
    settings.add(found);
  }

  private void requireConnectionsBack() {
    try {
      // Holdfast may still be asking a router on another thread.
      Site.poll().atMost(Duration.ofSeconds(3)).until(() -> pools.lentConnections() == 0);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError("connections were not returned: " + pools.lentConnections(), e);
    }
  }

  private void resetRowsAsEarlierHolder() {
    AbstractBank rival = rig.rival();
    followTokens(rival, rig.bank());
    rival.runFenced(lockName, true, jdbc -> jdbc.update("UPDATE account SET balance = 0"));
    followTokens(rig.bank(), rival);
  }

  private void followTokens(AbstractBank next, AbstractBank previous) {
    if (rig.site().store == Store.MEMORY) {
      next.locks().raiseTokens(previous.locks().highestToken());
    }
  }

  private void betweenSteps() {
    if (unfenced) {
      history.add(Site.rows(rig.site().admin(home)));
    }
    steps++;
    if (isLossNear() && (pending.statements() == 0 || steps > pending.step() + 1)) {
      loseLock();
    }
  }

  private void beforeStatement(Target target, String sql) {
    if (isLossNear() && ++statements > pending.statements()) {
      loseLock();
    }
    wroteReadOnly |= sql.startsWith("UPDATE account") && rig.wrapper().isDeclaredReadOnly();
    trace.add((target == home ? "" : target + ": ") + sql);
    if (target == Target.REPLICA && lag == null) {
      lag =
          CompletableFuture.runAsync(
              rig.replica()::resume,
              CompletableFuture.delayedExecutor(LAG_MILLIS, TimeUnit.MILLISECONDS));
    }
  }

  private boolean isLossNear() {
    return pending != null && run.lease != null && steps > pending.step();
  }

  private void loseLock() {
    Loss loss = pending;
    pending = null;
    rig.wrapper().tenancy.lockLost = true;
    Site site = rig.site();
    AbstractBank rival = rig.rival();
    if (site.store == Store.MEMORY) {
      rival.locks().raiseTokens(run.lease.fencingToken());
    }
    // A caller's scope outlasts the lease.
    if (run.lease.isHeld()) {
      if (loss.noticed()) {
        rig.bank().loseLock(run.lease);
      } else if (site.store == Store.SQL) {
        rig.bank().endSession();
      }
    }
    successor = new Successor(rival, lockName, loss.row(), loss.transactional());
    boolean ended = successor.awaitEndOr(() -> site.hasLockWait(home));
    trace.add("-- lock lost; the successor " + (ended ? "has ended" : "is blocked"));
  }

  /** Keeps this loss from affecting the next trial. */
  private void recover() {
    acknowledged = successor.awaitAcknowledgement();
    LockClient client = rig.bank().locks();
    if (rig.site().store == Store.MEMORY) {
      client.raiseTokens(rig.rival().locks().highestToken());
      return;
    }
    try {
      client.lock("opens a new session").run(Duration.ofMinutes(1), _ -> {});
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  @Override
  public String toString() {
    return "%s, rows %s, saw %s".formatted(run.outcome(), rows, run.seen);
  }
}
