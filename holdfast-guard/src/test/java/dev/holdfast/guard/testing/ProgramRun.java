package dev.holdfast.guard.testing;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Program.Caller;
import dev.holdfast.guard.testing.Program.Op;
import dev.holdfast.guard.testing.Program.Step;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.UnexpectedRollbackException;
import org.springframework.transaction.annotation.Propagation;

/** Executes a program once, and keeps what it saw. */
public final class ProgramRun {

  /** An API that runs work under a lock. */
  public interface Invoker {
    /** The work receives the connection that the API has borrowed for it, if any. */
    void call(String lockName, BiConsumer<Lease, Connection> work)
        throws SQLException, InterruptedException;

    static Invoker of(FencedDatabase database, LockClient client) {
      return (name, work) -> {
        Lease lease = client.lock(name).acquire(Duration.ofMinutes(1));
        try {
          database.run(lease, connection -> work.accept(lease, connection));
        } finally {
          lease.closeAsync().exceptionally(lost -> null).join();
        }
      };
    }

    /** What a {@link FencedDatabase} must be equivalent to. */
    static Invoker ofTransaction(DataSource source) {
      return (name, work) -> {
        try (Connection connection = source.getConnection()) {
          transact(connection, true, () -> work.accept(null, connection));
        }
      };
    }
  }

  /** The exception that a program throws on purpose. */
  public static final class PlannedException extends RuntimeException {}

  /** The values read and the exceptions caught, in order. */
  public final List<String> seen = new ArrayList<>();

  /** The exceptions that the program or its caller has caught. */
  public final List<RuntimeException> exceptions = new ArrayList<>();

  /** Null until the call's body starts. */
  public Lease lease;

  /** What the locked call threw; null if it returned. */
  public RuntimeException thrown;

  /** Whether the program or its caller caught an exception that was not planned. */
  boolean swallowed;

  boolean uncheckableScriptFailed;

  private final AbstractBank bank;
  private final Wrapper wrapper;
  private final Runnable betweenSteps;

  public ProgramRun(AbstractBank bank, Wrapper wrapper, Runnable betweenSteps) {
    this.bank = bank;
    this.wrapper = wrapper;
    this.betweenSteps = betweenSteps;
  }

  static boolean isPlanned(RuntimeException e) {
    return e instanceof PlannedException || e instanceof UnexpectedRollbackException;
  }

  String outcome() {
    return thrown == null ? "returned" : thrown.getClass().getSimpleName();
  }

  public void execute(Program program, Invoker invoker, String lockName) {
    Runnable call =
        () -> {
          try {
            invoker.call(
                lockName,
                (granted, connection) -> {
                  lease = granted;
                  run(
                      program.steps(),
                      connection == null
                          ? bank.jdbc
                          : new JdbcTemplate(new SingleConnectionDataSource(connection, true)));
                });
          } catch (RuntimeException e) {
            thrown = e;
          } catch (SQLException | InterruptedException e) {
            thrown = new UndeclaredThrowableException(e);
          }
        };
    wrapper.routed(
        wrapper.traits.home(),
        program.caller() == Caller.PLAIN ? call : () -> callInScope(program.caller(), call));
  }

  private void callInScope(Caller caller, Runnable call) {
    try {
      wrapper.inScope(() -> {
        if (caller != Caller.SCOPE) {
          bank.add(Program.CALLERS_ROW, 1);
        }
        call.run();
        betweenSteps.run();
        if (caller == Caller.WRITES_AND_ROLLS_BACK || (caller == Caller.SCOPE && thrown != null)) {
          throw new PlannedException();
        }
      });
    } catch (RuntimeException e) {
      caught(e);
    }
  }

  private void caught(RuntimeException e) {
    swallowed |= !isPlanned(e);
    exceptions.add(e);
    seen.add(e.getClass().getSimpleName());
  }

  private void run(List<Step> steps, JdbcTemplate jdbc) {
    for (Step step : steps) {
      betweenSteps.run();
      perform(step, jdbc);
    }
    betweenSteps.run();
  }

  private void perform(Step step, JdbcTemplate jdbc) {
    String set = "UPDATE account SET balance = ? WHERE id = ?";
    switch (step.op()) {
      case READ -> read(step, jdbc);
      case ROUTED_READ ->
          wrapper.routed(Target.REPLICA, () -> borrow(Op.BORROW, own -> read(step, own)));
      case ROUTED_TRANSACTION ->
          wrapper.routed(
              Target.REPLICA,
              () -> bank.transaction(Propagation.REQUIRES_NEW, true, () -> read(step, bank.jdbc)));
      case DEPOSIT -> {
        int balance = read(step, jdbc);
        betweenSteps.run();
        jdbc.update(set, balance + step.number(), step.row());
      }
      case SET -> jdbc.update(set, step.number(), step.row());
      case ADD ->
          jdbc.update(
              "UPDATE account SET balance = balance + %d WHERE id = '%s'"
                  .formatted(step.number(), step.row()));
      case SCRIPT, UNCHECKABLE_SCRIPT -> script(step, jdbc);
      case THROW -> throw new PlannedException();
      case CURSOR -> cursor(step, jdbc);
      case SAVEPOINT_RELEASED, SAVEPOINT_ROLLED_BACK -> savepoint(step, jdbc);
      case REQUIRED, REQUIRES_NEW, NESTED ->
          bank.transaction(
              Propagation.valueOf(step.op().name()), false, () -> run(step.body(), bank.jdbc));
      case READ_ONLY ->
          bank.transaction(Propagation.REQUIRED, true, () -> run(step.body(), bank.jdbc));
      case BORROW, MANUAL_COMMIT, MANUAL_ROLLBACK ->
          borrow(step.op(), own -> run(step.body(), own));
      case CATCH, CATCH_ALL -> {
        try {
          run(step.body(), jdbc);
        } catch (RuntimeException e) {
          if (step.op() == Op.CATCH && !isPlanned(e)) {
            throw e;
          }
          caught(e);
        }
      }
      case COMMIT, ROLLBACK, AUTO_COMMIT -> control(step, jdbc);
      case SCOPE -> wrapper.inScope(() -> run(step.body(), jdbc));
    }
  }

  private int read(Step step, JdbcTemplate jdbc) {
    int balance =
        jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Integer.class, step.row());
    seen.add(step.row() + "=" + balance);
    return balance;
  }

  private void script(Step step, JdbcTemplate jdbc) {
    try {
      jdbc.execute((Statement statement) -> {
        // MySQL's driver would prepare the string on the server to fetch through a cursor.
        statement.setFetchSize(0);
        // Some drivers report a later statement's error only with its result.
        boolean rows = statement.execute(step.sql());
        while (rows || statement.getUpdateCount() != -1) {
          rows = statement.getMoreResults();
        }
        return true;
      });
    } catch (RuntimeException e) {
      uncheckableScriptFailed |= step.op() == Op.UNCHECKABLE_SCRIPT;
      throw e;
    }
  }

  private void cursor(Step step, JdbcTemplate jdbc) {
    JdbcTemplate fetching = new JdbcTemplate(jdbc.getDataSource());
    fetching.setFetchSize(step.number());
    fetching.query(
        "SELECT id, balance FROM account WHERE id < 'c' ORDER BY id",
        (ResultSet row) -> {
          seen.add(row.getString(1) + "=" + row.getInt(2));
          run(step.body(), jdbc);
        });
  }

  private void savepoint(Step step, JdbcTemplate jdbc) {
    jdbc.execute((Connection connection) -> {
      if (wrapper.traits.has(Traits.Trait.REPEATABLE_READ)) {
        // In a wrapper's transaction, fencing takes the snapshot before the savepoint.
        connection.createStatement().execute("SELECT 1");
      }
      Savepoint savepoint = connection.setSavepoint();
      run(step.body(), jdbc);
      if (step.op() == Op.SAVEPOINT_RELEASED) {
        connection.releaseSavepoint(savepoint);
      } else {
        connection.rollback(savepoint);
      }
      return true;
    });
  }

  private void control(Step step, JdbcTemplate jdbc) {
    jdbc.execute((Connection connection) -> {
      switch (step.op()) {
        case COMMIT -> connection.commit();
        case ROLLBACK -> connection.rollback();
        default -> {
          connection.setAutoCommit(true);
          try {
            run(step.body(), jdbc);
          } finally {
            connection.setAutoCommit(false);
          }
        }
      }
      return true;
    });
  }

  private static void transact(Connection connection, boolean commit, Runnable work)
      throws SQLException {
    boolean autoCommit = connection.getAutoCommit();
    connection.setAutoCommit(false);
    boolean committed = false;
    try {
      work.run();
      if (commit) {
        connection.commit();
        committed = true;
      }
    } finally {
      if (!committed) {
        connection.rollback();
      }
      connection.setAutoCommit(autoCommit);
    }
  }

  private void borrow(Op op, Consumer<JdbcTemplate> work) {
    try (Connection connection = bank.jdbc.getDataSource().getConnection()) {
      JdbcTemplate own = new JdbcTemplate(new SingleConnectionDataSource(connection, true));
      if (op == Op.BORROW) {
        work.accept(own);
        return;
      }
      transact(connection, op == Op.MANUAL_COMMIT, () -> work.accept(own));
    } catch (SQLException e) {
      throw new UncategorizedSQLException(op.name(), null, e);
    }
  }
}
