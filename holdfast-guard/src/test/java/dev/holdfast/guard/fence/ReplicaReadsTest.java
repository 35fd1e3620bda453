package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.guard.fence.protocol.AccessIntent;
import dev.holdfast.guard.fence.protocol.SourceKind;
import dev.holdfast.guard.fence.protocol.TransactionFence;
import dev.holdfast.guard.fence.proxy.FencedConnection;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Wrapper;
import dev.holdfast.sql.SqlReset;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Reads from a second MariaDB server that reports a replication position. The tests copy the rows
 * to it themselves, so that they decide exactly how far it lags.
 */
class ReplicaReadsTest extends FenceFixture {

  private static final String LAGS = "has not caught up";

  private static Ledger primary;
  private static Ledger replica;

  private CarelessPool replicaPool;

  @BeforeAll
  static void makeTheServerAReplica() {
    replica = shared(Setup.MARIADB);
    String server = Database.MARIADB.serverUrl();
    Database.jdbc(server).execute("CREATE SCHEMA " + replica.schema());
    primary = new Ledger(Setup.MARIADB, server.replace("/holdfast?", "/" + replica.schema() + "?"));
    replica.admin.execute("SET GLOBAL gtid_slave_pos = '0-1-1'");
  }

  @AfterAll
  static void makeTheServerAPrimaryAgain() {
    try (Ledger _ = primary) {
      replica.admin.execute("SET GLOBAL read_only = false");
      replica.admin.execute("SET GLOBAL gtid_slave_pos = ''");
    }
  }

  /** The replica lacks the last deposit of the earlier holder. */
  private void startLagging(boolean readOnly, boolean exclusive) throws InterruptedException {
    start(primary);
    if (!exclusive) {
      lease = acquire(newLock().readLock());
    }
    maxWait = Duration.ofMillis(100);
    replicaPool = closeLater(new CarelessPool(replica.url));
    replica.admin.execute("SET GLOBAL read_only = " + readOnly);
    catchUp();
    ledger.depositAsPredecessor(lease);
  }

  private void catchUp() {
    replica.admin.update("UPDATE account SET balance = ?", ledger.balance());
    Map<String, Object> row =
        ledger.admin.queryForMap("SELECT * FROM holdfast_guard WHERE resource = ?", lease.name());
    replica.admin.update("REPLACE INTO holdfast_guard VALUES (?, ?, ?)", row.values().toArray());
  }

  private FrameworkCall callThatKnowsThePrimary() {
    FrameworkCall call = call();
    call.visitPrimary =
        () -> {
          try (SqlReset _ = SqlReset.autoCommit(pool.session(), false);
              TransactionFence fence = new TransactionFence(fencer, pool.session())) {
            assertThat(fence.findOpenWork(SourceKind.UNKNOWN)).isFalse();
            fence.open(call.callChain, AccessIntent.RECORD_ONLY, null);
          }
        };
    return call;
  }

  private void readReplica() throws SQLException {
    use(replicaPool, FenceFixture::read);
  }

  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void read_waitsForTheCommitsOfEarlierHolders(boolean readOnly, boolean exclusive)
      throws Exception {
    startLagging(readOnly, exclusive);
    // One pause is not enough.
    clock.duringPause = () -> clock.duringPause = this::catchUp;

    callThatKnowsThePrimary().run(() -> use(replicaPool, it -> assertThat(read(it)).isOne()));
  }

  @Test
  void readOnlyReplica_isNotRead_ifItLagsOrHasNoKnownPrimary() throws Exception {
    startLagging(/* readOnly= */ true, /* exclusive= */ true);

    assertThatThrownBy(() -> call().run(this::readReplica))
        .hasMessageContaining("cannot write the guard table");
    assertRetryable(LAGS, () -> callThatKnowsThePrimary().run(this::readReplica));
    assertThat(replica.token(lease)).isOne();
  }

  @Test
  void replicaThatHasYetToReceiveTheGuardTable_isNotRead() throws Exception {
    startLagging(/* readOnly= */ true, /* exclusive= */ true);
    replica.admin.execute("DROP TABLE holdfast_guard");
    try {
      assertRetryable(
          LAGS,
          () ->
              call()
                  .run(() -> {
                    use(pool, FenceFixture::read);
                    use(
                        replicaPool,
                        it -> {
                          FencedConnection.require(it).tracked().markRoutedBy(pool);
                          read(it);
                        });
                  }));
    } finally {
      replica.createGuardTable();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void writeAfterAStaleReadFromAWritableReplica_isRejected(boolean knowsPrimary) throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    FrameworkCall call = knowsPrimary ? callThatKnowsThePrimary() : call();

    assertRetryable(
        knowsPrimary ? LAGS : "earlier holder's commit",
        () ->
            call.run(() -> {
              readReplica();
              use(pool, FenceFixture::deposit);
            }));
    assertThat(finalBalance()).isOne();
    assertThat(replica.token(lease)).isOne();
  }

  /** Pruning resets the counter that would show the earlier holder's commit. */
  @ParameterizedTest
  @CsvSource({"true, true", "true, false", "false, true", "false, false"})
  void staleReadFromBeforeAPruning_losesNoUpdate(boolean readOnly, boolean knowsPrimary)
      throws Exception {
    startLagging(readOnly, /* exclusive= */ true);
    catchUp();
    ledger.prune();
    // The replica lacks the deletion, and this deposit of the earlier holder.
    ledger.addGuardRow(lease, 2, 2);
    ledger.admin.update(Ledger.DEPOSIT);
    FrameworkCall call = knowsPrimary ? callThatKnowsThePrimary() : call();

    Throwable failure = catchThrowable(() -> call.run(this::depositAfterReadingTheReplica));

    assertThat(finalBalance()).isEqualTo(2);
    assertThat(failure)
        .hasMessageContaining(
            knowsPrimary ? LAGS : readOnly ? "cannot write the guard" : "earlier holder's commit");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void readFromAWritableReplica_thatLacksAtMostAPruning_isAccepted(boolean pruned)
      throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    catchUp();
    if (pruned) {
      ledger.prune();
    }

    call().run(this::depositAfterReadingTheReplica);

    assertThat(finalBalance()).isEqualTo(2);
  }

  private void depositAfterReadingTheReplica() throws SQLException {
    use(replicaPool, it -> assertThat(read(it)).isOne());
    use(pool, FenceFixture::deposit);
  }

  @Test
  void statementThatWouldStoreTheTokenOnAReplica_isRefused() throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    for (String sql : List.of("CREATE TEMPORARY TABLE t (id INT)", "CALL report()")) {
      assertThatThrownBy(
              () -> callThatKnowsThePrimary().run(() -> use(replicaPool, it -> execute(it, sql))))
          .hasMessageContaining("may be a replica");
    }
    assertThat(replica.token(lease)).isOne();
  }

  @Test
  void primaryThatBecomesReadOnly_getsNoFurtherToken() throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    start(replica);
    plain(FenceFixture::deposit);
    nextHolder();
    replica.admin.execute("SET GLOBAL read_only = true");

    assertRefused("cannot write the guard table", () -> plain(FenceFixture::read));
    assertThat(replica.token(lease)).isOne();
  }

  /** One address can lead to either server, as that of a proxy does. */
  @Test
  void replicaAtThePrimarysAddress_getsNoToken() throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    method(FenceFixture::read);
    Connection disguised =
        Wrapper.proxy(
            Connection.class,
            (self, method, args) ->
                Wrapper.forward(
                    (method.getName().equals("getMetaData") ? pool : replicaPool).session(),
                    method,
                    args));

    call().run(() -> use(new SingleConnectionDataSource(disguised, true), FenceFixture::read));

    assertThat(replica.token(lease)).isOne();
  }

  /** A promoted replica looks like any other until the application writes to it. */
  @Test
  void firstWriteToAnUnconfirmedPrimary_validatesTheReads_andIsChecked() throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    start(replica);
    assertRetryable(
        "earlier holder's commit",
        () ->
            plain(it -> {
              read(it);
              ledger.depositAsPredecessor(lease);
              deposit(it);
            }));
    assertThat(finalBalance()).isOne();

    start(replica);
    assertRolledBack(() ->
        plain(it -> {
          execute(it, "SELECT * FROM depositing");
          ledger.supersede(lease);
        }));
  }

  @Test
  void callersCommit_isRejected_ifAJoinedMethodHasReadStaleData() throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    try (Connection callers = borrow(pool)) {
      callers.setAutoCommit(false);
      call()
          .join(
              callers,
              () -> {
                read(callers);
                readReplica();
              });

      assertRetryable(LAGS, callers::commit);
    }
  }

  /** As with a driver's replication URL. */
  @Test
  void replicaThatTheReadOnlyFlagSelects_isAwaited() throws Exception {
    startLagging(/* readOnly= */ true, /* exclusive= */ true);
    replicaPool.session().setAutoCommit(false);
    AtomicBoolean flag = new AtomicBoolean();
    Connection switching =
        Wrapper.proxy(
            Connection.class,
            (self, method, args) -> {
              if (method.getName().equals("setReadOnly")) {
                flag.set((boolean) args[0]);
                return null;
              }
              return Wrapper.forward((flag.get() ? replicaPool : pool).session(), method, args);
            });
    clock.duringPause = this::catchUp;

    call()
        .run(() ->
            use(
                new SingleConnectionDataSource(switching, true),
                it -> {
                  it.setAutoCommit(false);
                  it.setReadOnly(true);
                  assertThat(read(it)).isOne();
                }));
  }

  @ParameterizedTest
  @ValueSource(strings = {"42000", "58030"})
  void serverThatDoesNotTellItsRole_isNotTakenForAPrimary(String state) throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    replicaPool.breakpoint =
        step -> {
          if (step.contains("gtid_slave_pos")) {
            throw new SQLException("Injected", state, state.equals("42000") ? 1227 : 0);
          }
        };

    Throwable failure = catchThrowable(() -> call().run(this::readReplica));

    assertThat(failure == null)
        .as("only a missing privilege is tolerated")
        .isEqualTo(state.equals("42000"));
    assertThat(replica.token(lease)).isOne();
  }

  @Test
  void waitThatIsInterruptedOrOutlastsTheLease_failsTheRead() throws Exception {
    startLagging(/* readOnly= */ false, /* exclusive= */ true);
    clock.duringPause = () -> Thread.currentThread().interrupt();
    try {
      assertRetryable("interrupted", () -> callThatKnowsThePrimary().run(this::readReplica));
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }

    clock.duringPause = lease::close;
    assertThatThrownBy(() -> callThatKnowsThePrimary().run(this::readReplica))
        .isInstanceOf(RolledBackException.class);
  }

  @Test
  void laggingReplica_isNotRead_whicheverStepFails() throws Exception {
    startLagging(/* readOnly= */ true, /* exclusive= */ true);
    maxWait = Duration.ofMillis(2);

    AtomicInteger stepsLeft = new AtomicInteger(-1);
    for (int index = 0; stepsLeft.get() < 0; index++) {
      stepsLeft.set(index);
      replicaPool.breakpoint =
          step -> {
            assertThat(step).isNotEqualTo(Ledger.BALANCE);
            if (stepsLeft.getAndDecrement() == 0) {
              throw new SQLException("Injected", "58030");
            }
          };
      assertThatThrownBy(() -> callThatKnowsThePrimary().run(this::readReplica))
          .isInstanceOf(Exception.class);
      replicaPool.commitLeftovers();
    }
  }
}
