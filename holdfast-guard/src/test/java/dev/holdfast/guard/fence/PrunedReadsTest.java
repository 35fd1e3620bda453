package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.testing.Database;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A call that reads before it can store its token, and whose guard row is pruned meanwhile. */
class PrunedReadsTest extends FenceFixture {

  private static final long TOKEN = 5;

  /** What happens after the read. The row's counter is lower than before, or as high. */
  enum Event {
    NOTHING(false),
    PRUNING(false),
    PRUNING_AND_A_READER(false),
    COMMIT(true),
    PRUNING_AND_A_COMMIT_WITH_A_HIGHER_TOKEN(true),
    PRUNING_AND_A_COMMIT_WITH_A_LOWER_TOKEN(true),
    PRUNING_AND_A_COMMIT_WITH_THE_SAME_TOKEN(true);

    final boolean deposits;

    Event(boolean deposits) {
      this.deposits = deposits;
    }
  }

  static Stream<Arguments> events() {
    return Stream.of(Event.values())
        .flatMap(event -> Stream.of(Arguments.of(event, true), Arguments.of(event, false)));
  }

  private void acquireOldLock(boolean exclusive) throws InterruptedException {
    lease = (exclusive ? newLock().writeLock() : newLock().readLock()).acquire();
    ledger.addGuardRow(lease, TOKEN, 2);
  }

  /** The rows are those that release 0.8.0 leaves. */
  private void happen(Event event) {
    if (event != Event.NOTHING && event != Event.COMMIT) {
      ledger.prune();
    }
    switch (event) {
      case NOTHING, PRUNING -> {}
      case PRUNING_AND_A_READER -> ledger.addGuardRow(lease, 0, 1);
      case COMMIT -> ledger.record(lease, TOKEN);
      case PRUNING_AND_A_COMMIT_WITH_A_HIGHER_TOKEN -> ledger.addGuardRow(lease, TOKEN + 1, 2);
      case PRUNING_AND_A_COMMIT_WITH_A_LOWER_TOKEN -> ledger.addGuardRow(lease, TOKEN - 1, 2);
      case PRUNING_AND_A_COMMIT_WITH_THE_SAME_TOKEN -> ledger.addGuardRow(lease, TOKEN, 1);
    }
    if (event.deposits) {
      ledger.admin.update(Ledger.DEPOSIT);
    }
  }

  private void depositAround(Event event, Connection connection) throws SQLException {
    int balance = read(connection);
    happen(event);
    execute(connection, "UPDATE account SET balance = " + (balance + 1));
  }

  /** Each deposit that has returned is stored, and only the expected calls are rejected. */
  private void assertOutcome(Event event, boolean rejected, Throwable failure) throws SQLException {
    assertThat(finalBalance()).isEqualTo((event.deposits ? 1 : 0) + (failure == null ? 1 : 0));
    if (rejected) {
      assertThat(failure).isInstanceOf(LockNotAcquiredException.class);
    } else {
      assertThat(failure).isNull();
    }
  }

  @ParameterizedTest
  @MethodSource("events")
  void primaryThatDoesNotTellItsRole_losesNoUpdate(Event event, boolean exclusive)
      throws Exception {
    start(Setup.MARIADB);
    acquireOldLock(exclusive);
    pool.breakpoint =
        step -> {
          if (step.contains("gtid_slave_pos")) {
            throw new SQLException("Access denied", "42000", 1227);
          }
        };

    Throwable failure = catchThrowable(() -> plain(it -> depositAround(event, it)));

    assertOutcome(event, event.deposits, failure);
  }

  /** In auto-commit mode, the write has its own transaction, which records the token first. */
  @Tag("slow")
  @ParameterizedTest
  @MethodSource("events")
  void mysqlWithoutReplicationClient_losesNoUpdate(Event event, boolean inTransaction)
      throws Exception {
    start(closeLater(new Ledger(Setup.MARIADB, Database.MYSQL.create())));
    String user = ledger.schema().substring(0, 20);
    ledger.admin.execute("CREATE USER " + user);
    ledger.admin.execute("GRANT ALL ON " + ledger.schema() + ".* TO " + user);
    pool = closeLater(new CarelessPool(ledger.url.replaceFirst("user=\\w+", "user=" + user)));
    forgetHints();
    acquireOldLock(true);

    Throwable failure =
        catchThrowable(
            inTransaction
                ? () -> plain(it -> depositAround(event, it))
                : () -> method(it -> depositAround(event, it)));

    assertOutcome(event, event.deposits, failure);
  }

  @ParameterizedTest
  @MethodSource("events")
  void transactionThatIsKeptForASetting_losesNoUpdate(Event event, boolean exclusive)
      throws Exception {
    start(Setup.POSTGRESQL);
    acquireOldLock(exclusive);
    beginUnseen("SET LOCAL app.tenant = 1");

    Throwable failure = catchThrowable(() -> transactionalMethod(it -> depositAround(event, it)));

    assertOutcome(event, event.deposits, failure);
  }

  /** The snapshot can be of any age, so even a deletion may hide a commit. */
  @ParameterizedTest
  @MethodSource("events")
  void wrappersSnapshot_losesNoUpdate(Event event, boolean exclusive) throws Exception {
    start(Setup.MARIADB);
    acquireOldLock(exclusive);
    beginUnseen(Ledger.BALANCE);
    happen(event);

    Throwable failure = catchThrowable(() -> method(it -> depositAround(Event.NOTHING, it)));

    assertOutcome(event, event != Event.NOTHING, failure);
  }

  @ParameterizedTest
  @MethodSource("events")
  void wrappersTransactionAtReadCommitted_commits(Event event, boolean exclusive) throws Exception {
    start(Setup.MARIADB);
    acquireOldLock(exclusive);
    pool.session().setTransactionIsolation(Connection.TRANSACTION_READ_COMMITTED);
    beginUnseen(Ledger.BALANCE);
    happen(event);

    Throwable failure = catchThrowable(() -> method(it -> depositAround(Event.NOTHING, it)));

    assertOutcome(event, false, failure);
  }

  /** A missing row cannot be locked before the token is stored. */
  @Test
  void commitBetweenFindingTheRowMissingAndStoringIt_failsTheCall() throws Exception {
    start(Setup.POSTGRESQL);
    acquireOldLock(true);
    beginUnseen("SET LOCAL app.tenant = 1");
    List<String> steps = new ArrayList<>();
    pool.breakpoint =
        step -> {
          if (step.contains("; ")) {
            throw new SQLException("Only one statement is allowed", "42601");
          }
          if (step.startsWith("INSERT INTO holdfast_guard") && steps.contains(Ledger.BALANCE)) {
            steps.clear();
            ledger.addGuardRow(lease, TOKEN + 1, 1);
            ledger.admin.update(Ledger.DEPOSIT);
          }
          steps.add(step);
        };

    // The wrapper commits, so the token is stored before the write.
    Throwable failure = catchThrowable(() -> method(it -> depositAround(Event.PRUNING, it)));

    assertOutcome(Event.COMMIT, true, failure);
  }

  /** On MySQL, each statement is a round trip. */
  @Test
  void checkOfAWrappersSnapshot_needsNoStatementOfItsOwnForTheToken() throws Exception {
    start(Setup.MARIADB);
    beginUnseen(Ledger.BALANCE);
    List<String> steps = new ArrayList<>();
    pool.breakpoint =
        step -> {
          if (step.contains("; ")) {
            throw new SQLException("Only one statement is allowed", "42601");
          }
          steps.add(step);
        };

    method(FenceFixture::read);

    assertThat(steps.subList(0, steps.indexOf(Ledger.BALANCE)))
        .filteredOn(it -> it.matches(".*(FROM|INTO) holdfast_guard .*resource.*"))
        .hasSize(4);
  }
}
