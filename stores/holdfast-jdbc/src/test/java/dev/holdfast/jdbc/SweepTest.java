package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.waitFor;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.RowReader;
import dev.holdfast.spi.Request;
import dev.holdfast.tck.fixture.Waits;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;

/** A client sweeps when it opens its first session, so each test starts a sweep by opening one. */
class SweepTest {

  @OnEachDatabase
  void sweep_deletesOldUnusedRows_andNoRowInUse(StoreFixture database) throws Exception {
    LockClient client = database.client();
    client.lock("unused").acquire().close();
    Lease held = client.lock("held").acquire();
    client.lock("minimum hold").atLeast(Duration.ofHours(1)).acquire().close();
    client.semaphore("permits").trySetPermits(3);
    client.countDownLatch("latch").trySetCount(2);
    ageAllRows(database);
    client.lock("recently used").acquire().close();

    database.session();

    Waits.await("the sweep").until(() -> !database.row("unused").exists());
    assertThat(database.count(database.resourceTable())).isEqualTo(5);
    assertThat(database.row("held").entries()).hasSize(1);
    assertThat(database.row("minimum hold").entries()).hasSize(1);
    assertThat(client.semaphore("permits").availablePermits()).isEqualTo(3);
    assertThat(client.countDownLatch("latch").getCount()).isEqualTo(2);
    held.close();
    assertThat(client.lock("unused").acquire().fencingToken()).isGreaterThan(held.fencingToken());
  }

  @OnEachDatabase
  void shortLivedClient_continuesTheSweepOfAnEarlierOne(StoreFixture database) throws Exception {
    String insert = "INSERT INTO " + database.resourceTable() + " VALUES (?, ?, 0, ?)";
    long now = database.clock();
    for (int i = 0; i < RowReader.PAGE_SIZE; i++) {
      database.update(insert, StoreFixture.keyOf("new" + i).bytes(), now, new byte[0]);
    }
    database.update(insert, StoreFixture.keyOf("old").bytes(), 1L, new byte[0]);

    database.session();
    Waits.await("the cursor").until(() -> database.tables().row(RowKey.SWEEP).exists());
    assertThat(database.row("old").exists()).isTrue();

    database.session();
    Waits.await("the second page").until(() -> !database.row("old").exists());
  }

  @OnEachDatabase
  void sweep_removesExpiredSessionsAndTheirEntries(StoreFixture database) throws Exception {
    RawSession dead = database.session();
    RawSession live = database.session();
    dead.acquire("abandoned");
    Request held = live.acquire("held");
    dead.send(waitFor("held"));
    dead.close();
    database.update(
        "UPDATE " + database.sessionTable() + " SET expires = 1 WHERE id = ?",
        dead.id().getBytes(UTF_8));
    ageAllRows(database);

    RawSession sweeper = database.session();

    database.awaitEntries("abandoned", 0);
    database.awaitEntries("held", 1);
    assertThat(database.row("held").entries()).extracting(Entry::id).containsExactly(held.id());
    assertThat(database.sessionRows()).isEqualTo(2);
    assertThat(database.tables().sessions()).containsExactlyInAnyOrder(live.id(), sweeper.id());

    ageAllRows(database);
    database.session();
    Waits.await("the next sweep").until(() -> !database.row("abandoned").exists());
  }

  @OnEachDatabase
  void sweep_removesTheActivityReportOfAnExpiredSession(StoreFixture database) throws Exception {
    RawSession dead = database.session();
    dead.spi().publishActivity("v=1 ").toCompletableFuture().get();
    RowKey report = RowKey.activityOf(dead.id());
    dead.close();
    assertThat(database.tables().row(report).entries()).hasSize(1);
    database.update("UPDATE " + database.sessionTable() + " SET expires = 1");

    ageAllRows(database);
    database.session();
    Waits.await("the sweep").until(() -> database.tables().row(report).entries().isEmpty());
    ageAllRows(database);
    database.session();
    Waits.await("the next sweep").until(() -> !database.tables().row(report).exists());
  }

  @OnEachDatabase
  void sweep_continuesWhileMostOfAPageIsUnused(StoreFixture database) throws Exception {
    int count = 2 * RowReader.PAGE_SIZE + 100;
    database.update(
        "INSERT INTO "
            + database.resourceTable()
            + " VALUES (?, 1, 0, '')"
            + ", (?, 1, 0, '')".repeat(count - 1),
        IntStream.range(0, count).mapToObj(i -> StoreFixture.keyOf("job-" + i).bytes()).toList());

    database.session();

    Waits.await("the sweep").until(() -> database.count(database.resourceTable()) == 0);
  }

  @OnEachDatabase
  void rowThatIsUsedAfterTheSweepHasScannedIt_isNotDeleted(StoreFixture database) throws Exception {
    RawSession session = database.session();
    List<String> names = List.of("acquired", "acquired and released", "unused");
    names.forEach(name -> session.release(session.acquire(name)));
    ageAllRows(database);
    List<byte[]> scanned = names.stream().map(name -> StoreFixture.keyOf(name).bytes()).toList();
    session.acquire("acquired");
    session.release(session.acquire("acquired and released"));

    assertThat(database.direct().writer().deleteUnused(scanned, MINUTES.toMicros(10))).isOne();

    assertThat(database.row("unused").exists()).isFalse();
  }

  private static void ageAllRows(StoreFixture database) throws SQLException {
    database.update(
        "UPDATE " + database.resourceTable() + " SET version = version - ?", MINUTES.toMicros(11));
  }
}
