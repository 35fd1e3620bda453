package dev.holdfast.spring.starter.fenced;

import dev.holdfast.LockClient;
import dev.holdfast.spring.starter.fenced.Cluster.Target;
import dev.holdfast.spring.starter.fenced.ProgramRun.Invoker;
import dev.holdfast.spring.starter.fenced.Traits.Trait;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.jdbc.core.JdbcTemplate;

/** One run of a program from fresh rows, possibly with a lost lock, and its effects. */
final class Trial {

  /** How long a replica stays behind after the call's first statement there. */
  private static final long LAG_MILLIS = 60;

  /** What the trials of one wrapper share. */
  record Rig(Site site, WritableReplica replica, Wrapper wrapper, Bank bank) {}

  /**
   * A lost lock. It happens at the given step boundary, or that many statements later, which
   * reaches the gaps between Holdfast's own statements.
   */
  record Loss(int step, int statements, boolean noticed, String row, boolean transactional) {}

  final ProgramRun run;

  /** Of an unfenced run: the committed rows at each step boundary, and at the end. */
  final List<Map<String, Integer>> history = new ArrayList<>();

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
    home = rig.wrapper().traits.home();
    run = new ProgramRun(rig.bank(), rig.wrapper(), this::betweenSteps);
  }

  void runUnfenced(Invoker invoker) {
    unfenced = true;
    execute(invoker);
    history.add(rows);
  }

  /** The lock stays held if {@code loss} is null. */
  void runFenced(Invoker invoker, Loss loss) {
    pending = loss;
    execute(invoker);
  }

  boolean reachedReplica() {
    return lag != null;
  }

  private void execute(Invoker invoker) {
    JdbcTemplate admin = rig.site().admin(home);
    boolean lags = !unfenced && rig.wrapper().traits.has(Trait.REPLICA);
    if (lags) {
      // Only a stale read can return this value.
      admin.update("UPDATE account SET balance = -1");
      rig.replica().pause();
    }
    if (lags
        && (rig.site().cluster.program == DatabaseProgram.MYSQL
            || program.caller() != Program.Caller.PLAIN)) {
      // A call that cannot commit its token first waits only for the commits of earlier holders.
      resetRowsAsEarlierHolder();
    } else {
      admin.update("UPDATE account SET balance = 0");
    }
    Thread holder = Thread.currentThread();
    rig.wrapper().bypassesReplica = unfenced;
    rig.wrapper().listener =
        (target, sql) -> {
          if (Thread.currentThread().equals(holder)) {
            beforeStatement(target, sql);
          }
        };
    try {
      run.execute(program, invoker, lockName);
    } finally {
      if (lag != null) {
        lag.join();
      } else if (lags) {
        rig.replica().resume();
      }
    }
    if (rig.wrapper().traits.has(Trait.SHARES) && !program.find(Program.Op.READ_ONLY).isEmpty()) {
      // Even unfenced, such a program can return its connection in a read-only transaction.
      rig.wrapper().evictConnections();
    }
    if (successor != null) {
      recover();
    }
    rows = Site.rows(admin);
  }

  private void resetRowsAsEarlierHolder() {
    Bank rival = rig.site().rival(home);
    followTokens(rival, rig.bank());
    rival.calls.transactional(lockName, () -> rival.jdbc.update("UPDATE account SET balance = 0"));
    followTokens(rig.bank(), rival);
  }

  private void followTokens(Bank next, Bank previous) {
    if (rig.site().store == Store.MEMORY) {
      client(next).raiseTokens(client(previous).highestToken());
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
    Site site = rig.site();
    Bank rival = site.rival(home);
    if (site.store == Store.MEMORY) {
      client(rival).raiseTokens(run.lease.fencingToken());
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
    LockClient client = client(rig.bank());
    if (rig.site().store == Store.MEMORY) {
      client.raiseTokens(client(rig.site().rival(home)).highestToken());
      return;
    }
    try {
      client.lock("opens a new session").run(Duration.ofMinutes(1), unused -> {});
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static LockClient client(Bank bank) {
    return bank.context.getBean(LockClient.class);
  }

  @Override
  public String toString() {
    return "%s, rows %s, saw %s".formatted(run.outcome(), rows, run.seen);
  }
}
