package dev.holdfast.spring.starter.fenced;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.FencedTable;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Program;
import dev.holdfast.guard.testing.ProgramGenerator;
import dev.holdfast.guard.testing.ProgramRun;
import dev.holdfast.guard.testing.ProgramRun.Invoker;
import dev.holdfast.guard.testing.ProgramRun.PlannedException;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.jdbc.JdbcFence;
import dev.holdfast.spring.starter.fenced.JdbcCalls.Move;
import java.lang.reflect.UndeclaredThrowableException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BiConsumer;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.transaction.annotation.Propagation;

/** Draws an API and a program for it, and runs them. The same seed gives the same program. */
final class RecordedProgram {

  /** How a fenced method is declared and called. */
  private enum Entry {
    UNDECLARED,
    REQUIRED,
    SUPPORTS,
    READ_ONLY,
    REPEATABLE_READ,
    SHARED,
    SHARED_WITHOUT_TRANSACTION,
    SEVERAL,
    ON_LOST_LOG,
    NESTED_CALL,
    CALL_IN_CALL,
    IN_CALLERS_TRANSACTION,
    AFTER_CALLERS_READ,
    AFTER_CALLERS_WRITE,
    BESIDE_CALLERS_TRANSACTION,
    WRITES_IN_CALLBACKS
  }

  private static final Duration WAIT = Duration.ofMinutes(1);
  private static final FencedTable TABLE = FencedTable.of("fenced_row", "id", "fence");

  /** Whether the program may have left settings or locks on its connection. */
  boolean untidy;

  private final RecordedApplication application;
  private final Bank bank;
  private final RecordWriter writer;
  private final RecordedRun attempt;
  private final SplittableRandom random;

  RecordedProgram(RecordedApplication application, RecordedRun attempt, SplittableRandom random) {
    this.application = application;
    this.bank = application.bank;
    this.writer = application.writer;
    this.attempt = attempt;
    this.random = random;
  }

  void run() {
    switch (random.nextInt(12)) {
      case 0, 1, 2, 3 ->
          program(
              method(Entry.UNDECLARED),
              withFewWaits(ProgramGenerator.draw(random, application.traits)));
      case 4, 5 -> program(method(pick(Entry.values())), withFewWaits(onOneConnection()));
      case 6, 7 -> program(database(), onOneConnection());
      case 8 -> jdbcCalls(method(pick(Entry.values())));
      case 9 -> jdbcCalls(method(Entry.UNDECLARED));
      case 10 -> jdbcCalls(database());
      default -> explicitChecks();
    }
  }

  private Program onOneConnection() {
    return ProgramGenerator.drawOnOneConnection(random, application.traits);
  }

  private Invoker method(Entry entry) {
    writer.write("@Locked " + entry);
    untidy |= entry == Entry.READ_ONLY;
    return (name, work) -> {
      application.beforeLockedCall();
      enter(
          entry,
          name,
          () -> {
            attempt.granted(Bank.lease());
            work.accept(Bank.lease(), null);
          });
    };
  }

  private void enter(Entry entry, String name, Runnable body) {
    Service service = bank.context.getBean(Service.Fenced.class);
    Runnable write = () -> bank.add(Program.CALLERS_ROW, 2);
    switch (entry) {
      case UNDECLARED -> service.undeclared(name, body);
      case REQUIRED -> service.required(name, body);
      case SUPPORTS -> service.supports(name, body);
      case READ_ONLY -> service.readOnly(name, body);
      case REPEATABLE_READ -> service.repeatableRead(name, body);
      case SHARED -> bank.calls.shared(name, body);
      case SHARED_WITHOUT_TRANSACTION -> bank.calls.sharedWithoutTransaction(name, body);
      case SEVERAL -> bank.calls.several(List.of(name, attempt.secondLockName), body);
      case ON_LOST_LOG -> bank.calls.withOnLostLog(name, body);
      case NESTED_CALL ->
          service.required(
              attempt.secondLockName,
              () -> {
                write.run();
                service.required(name, body);
              });
      case CALL_IN_CALL ->
          service.undeclared(attempt.secondLockName, () -> service.required(name, body));
      case IN_CALLERS_TRANSACTION -> join(() -> {}, name, body);
      case AFTER_CALLERS_READ ->
          join(() -> bank.jdbc.queryForList("SELECT beat FROM heartbeat"), name, body);
      case AFTER_CALLERS_WRITE -> join(write, name, body);
      case BESIDE_CALLERS_TRANSACTION -> bank.transaction(() -> service.requiresNew(name, body));
      case WRITES_IN_CALLBACKS ->
          service.required(
              name,
              () -> {
                Bank.beforeCommit(write);
                Bank.afterCommit(write);
                Bank.afterCompletion(
                    () -> bank.transaction(Propagation.REQUIRES_NEW, false, () -> {}));
                body.run();
              });
    }
  }

  private void join(Runnable first, String name, Runnable body) {
    bank.transaction(
        () -> {
          first.run();
          application.beforeLockedCall();
          bank.context.getBean(JoiningCalls.class).fenced(name, body);
        });
  }

  private Invoker database() {
    int variant = random.nextInt(8);
    writer.write("FencedDatabase " + variant);
    FencedDatabase database =
        switch (variant) {
          // A new instance has learned nothing about the servers.
          case 0, 1 -> FencedDatabase.of(application.source);
          case 2 -> application.database.withIdleTimeout(Duration.ofMinutes(5));
          case 3 -> FencedDatabase.of(bank.jdbc.getDataSource());
          default -> application.database;
        };
    DistributedLock lock = lock();
    boolean acquires = random.nextInt(4) == 0;
    return (name, work) -> {
      if (acquires) {
        application.beforeLockedCall();
        database.run(lock, WAIT, connection -> work.accept(null, connection));
        return;
      }
      Lease lease = lock.acquire(WAIT);
      try {
        attempt.granted(lease);
        application.beforeLockedCall();
        database.run(lease, connection -> work.accept(lease, connection));
      } finally {
        application.release(lease);
      }
    };
  }

  private DistributedLock lock() {
    DistributedLock lock = application.client.lock(attempt.lockName);
    int kind = random.nextInt(8);
    writer.write(kind == 0 ? "read lock" : kind == 1 ? "multi-lock" : "lock");
    return switch (kind) {
      case 0 -> application.client.readWriteLock(attempt.lockName).readLock();
      case 1 -> application.client.multiLock(lock, application.client.lock(attempt.secondLockName));
      default -> lock;
    };
  }

  /** A caller's scope blocks the release of a lock row for seconds, so most move into the call. */
  private Program withFewWaits(Program program) {
    return application.databases.store == Store.SQL
            && program.caller() != Program.Caller.PLAIN
            && random.nextInt(4) > 0
        ? new Program(
            List.of(Program.Step.of(Program.Op.SCOPE, program.steps())), Program.Caller.PLAIN)
        : program;
  }

  private void program(Invoker invoker, Program program) {
    writer.write(program.toString());
    untidy |= application.traits.has(Trait.SHARES) && !program.find(Program.Op.READ_ONLY).isEmpty();
    ProgramRun run = new ProgramRun(bank, application.wrapper, () -> {});
    run.execute(program, invoker, attempt.lockName);
    writer.write("saw " + run.seen);
    run.exceptions.forEach(it -> writer.write("caught", it));
    if (run.thrown == null) {
      writer.write("returned");
    } else {
      writer.write("threw", run.thrown);
    }
  }

  private void jdbcCalls(Invoker invoker) {
    untidy = true;
    List<Move> jdbcCalls = application.jdbcCalls.draw(random, List.of());
    boolean begins = random.nextInt(3) == 0;
    boolean throwsAtEnd = random.nextInt(6) == 0;
    boolean scoped = application.traits.has(Trait.SHARES) && random.nextBoolean();
    BiConsumer<Lease, Connection> work =
        (lease, lent) -> {
          ConnectionCallback<Boolean> body =
              connection -> {
                if (begins) {
                  connection.setAutoCommit(false);
                }
                jdbcCalls.forEach(it -> perform(it, connection));
                return true;
              };
          if (lent == null) {
            bank.jdbc.execute(body);
          } else {
            jdbcCalls.forEach(it -> perform(it, lent));
          }
          if (throwsAtEnd) {
            throw new PlannedException();
          }
        };
    Runnable call =
        () -> {
          try {
            invoker.call(attempt.lockName, work);
          } catch (SQLException | InterruptedException e) {
            throw new UndeclaredThrowableException(e);
          }
        };
    atHome(scoped ? () -> application.wrapper.inScope(call) : call);
  }

  /** The APIs with which an application checks its own transaction. */
  private void explicitChecks() {
    untidy = true;
    DistributedLock lock = lock();
    atHome(
        () -> {
          try {
            Lease lease = lock.acquire(WAIT);
            attempt.granted(lease);
            try (Connection connection = application.source.getConnection()) {
              connection.setAutoCommit(random.nextInt(12) == 0);
              if (application.databases.store == Store.SQL) {
                useFence(connection, lease);
              } else {
                useGuard(connection, lease);
              }
            } finally {
              application.release(lease);
            }
          } catch (SQLException | InterruptedException e) {
            throw new UndeclaredThrowableException(e);
          }
        });
  }

  private void useFence(Connection connection, Lease lease) throws SQLException {
    int variant = random.nextInt(5);
    writer.write("JdbcFence " + variant);
    try (JdbcFence fence =
        switch (variant) {
          case 0 -> JdbcFence.beginReader(connection, lease);
          case 1 -> JdbcFence.begin(connection, lease, Duration.ofMinutes(5));
          default -> JdbcFence.begin(connection, lease);
        }) {
      Move check = Move.of("fence.check", unused -> fence.check());
      Move commit = Move.of("fence.commit", unused -> fence.commit());
      List<Move> jdbcCalls = new ArrayList<>(application.jdbcCalls.draw(random, List.of(check)));
      switch (random.nextInt(5)) {
        case 0 -> jdbcCalls.add(Move.of("fence.close", unused -> fence.close()));
        case 1, 2 -> jdbcCalls.addAll(List.of(check, Move.of("commit", Connection::commit)));
        default -> jdbcCalls.add(commit);
      }
      jdbcCalls.forEach(it -> perform(it, connection));
    }
  }

  private void useGuard(Connection connection, Lease lease) {
    writer.write("JdbcGuard");
    JdbcGuard guard = JdbcGuard.create();
    String name = attempt.lockName;
    long token = lease.members().get(0).fencingToken();
    List<Move> checks =
        List.of(
            Move.of("guard.check", it -> guard.check(it, lease)),
            Move.of("guard.check token", it -> guard.check(it, name, token)),
            Move.of("guard.check older token", it -> guard.check(it, name, token - 1)),
            Move.of("guard.checkReader", it -> guard.checkReader(it, name, token)),
            new Move("guard.acceptedToken", it -> guard.acceptedToken(it, name)),
            new Move("table.update", it -> TABLE.update(it, 1, token, "amount = ?", 1)),
            new Move("table.update older", it -> TABLE.update(it, 1, token - 1, "amount = 2")),
            new Move("table.check", it -> TABLE.check(it, 1, token)),
            new Move("table.delete", it -> TABLE.delete(it, 2, token)));
    List<Move> jdbcCalls = new ArrayList<>(List.of(checks.get(random.nextInt(checks.size()))));
    jdbcCalls.addAll(application.jdbcCalls.draw(random, checks));
    jdbcCalls.addAll(List.of(checks.get(0), Move.of("commit", Connection::commit)));
    jdbcCalls.forEach(it -> perform(it, connection));
  }

  private void perform(Move move, Connection connection) {
    try {
      Object result = move.action().run(connection);
      writer.write("did " + move.name() + (result == null ? "" : ": " + result));
    } catch (Exception e) {
      writer.write("failed " + move.name() + ":", e);
    }
  }

  private void atHome(Runnable call) {
    try {
      application.wrapper.routed(application.traits.home(), call);
      writer.write("returned");
    } catch (RuntimeException e) {
      writer.write("threw", e);
    }
  }

  private <T> T pick(T[] choices) {
    return choices[random.nextInt(choices.length)];
  }
}
