package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.table.Schema;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.LogCapture;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;

/** The tables vanish under running clients, as with Flyway's {@code clean}. */
@Tag("slow")
class DroppedTablesTest {

  private static final String CREATE = "createTables=true";

  @OnEachDatabase
  void nextCall_createsThemAgain_andTheHolderLearnsOfItsLoss(StoreFixture database)
      throws Exception {
    LogCapture log = database.closeLater(LogCapture.ofAllLevels());
    LockClient client = database.client(CREATE);
    for (int round = 1; round <= 2; round++) {
      Lease held = client.lock("held" + round).acquire();
      CompletableFuture<LossReason> loss = lossOf(held);
      Lease before = client.lock("job").acquire();
      before.close();
      dropTables(database);

      try (Lease after = client.lock("job").acquire()) {
        assertThat(after.fencingToken()).isGreaterThan(before.fencingToken());
        assertThat(database.row("job").entries()).hasSize(1);
      }
      assertThat(TestSession.await(loss)).isEqualTo(LossReason.STORE_SAID);
      assertThat(log.printed()).filteredOn(line -> line.contains("created again")).hasSize(round);
    }
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void eitherTableAlone_isCreatedAgain_andAnotherClientsHolderLearnsOfItsLoss(StoreFixture database)
      throws Exception {
    LockClient holder = database.client("ttl=6s");
    LockClient client = database.client(CREATE);
    for (String table : List.of(database.resourceTable(), database.sessionTable())) {
      Lease held = holder.lock(table).acquire();
      CompletableFuture<LossReason> loss = lossOf(held);
      database.update("DROP TABLE " + table);

      assertThat(client.lock(table).acquire().fencingToken()).isGreaterThan(held.fencingToken());

      assertThat(TestSession.await(loss)).isNotEqualTo(LossReason.EXPIRED);
    }
  }

  /** Flyway refuses to migrate a schema that has tables but no history. */
  @OnEachDatabase
  void renewal_endsTheSession_andCreatesNothing(StoreFixture database) throws Exception {
    RawSession session = database.session(CREATE);
    dropTables(database);

    assertThat(session.renew()).isEqualTo(RenewAnswer.GONE);
    TestSession.await(session.spi().close());

    assertThatThrownBy(() -> database.count(database.sessionTable()))
        .isInstanceOf(SQLException.class);
  }

  @OnEachDatabase
  void withoutCreateTables_theErrorNamesIt_untilAMigrationHasRun(StoreFixture database)
      throws Exception {
    LockClient client = database.client();
    Lease before = client.lock("job").acquire();
    before.close();
    dropTables(database);

    for (int call = 0; call < 3; call++) {
      assertThatThrownBy(() -> client.lock("job").tryLock())
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContainingAll(database.sessionTable() + " does not exist", CREATE);
    }

    new Schema(database.direct()).create();
    Waits.await("the lock").ignoreExceptions().until(() -> client.lock("other").tryLock());
    assertThat(client.lock("job").acquire().fencingToken()).isGreaterThan(before.fencingToken());
  }

  private static CompletableFuture<LossReason> lossOf(Lease lease) {
    CompletableFuture<LossReason> loss = new CompletableFuture<>();
    lease.onLost(() -> loss.complete(lease.lossReason().orElseThrow()));
    return loss;
  }

  private static void dropTables(StoreFixture database) throws SQLException {
    database.update("DROP TABLE " + database.sessionTable() + ", " + database.resourceTable());
  }
}
