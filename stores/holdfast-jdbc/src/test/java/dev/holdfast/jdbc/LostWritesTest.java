package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestSession.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.DAYS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.RowReader;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/** What a client repairs, reports or distrusts after the server has lost confirmed writes. */
class LostWritesTest extends InterceptedSession {

  @OnEachDatabase
  void lostDowngrade_isRepeated(StoreFixture database) throws Exception {
    open(database);
    Request held = session.acquire("job");
    Row backup = database.row("job");
    await(session.spi().shrink(held.resource(), held.id(), 1));
    database.restore(backup);

    session.send(tryOnce("job"));

    assertThat(database.row("job").entries()).extracting(Entry::units).containsExactly(1);
  }

  @OnEachDatabase
  void extensionThatIsTooLateToRepeat_isReportedAsALoss_onTheNewServer(StoreFixture database)
      throws Exception {
    open(database);
    Request held = session.acquire("job");
    await(session.spi().settle(held.resource(), held.id(), Duration.ofHours(1)));
    Row row = database.row("job");
    String expired = new String(row.state(), UTF_8).replaceFirst("deadline=\\d+", "deadline=1");
    database.restore(Row.parse(row.key(), row.version() - 1, row.fence(), expired.getBytes(UTF_8)));
    network.rewrite(LostWritesTest::onAnotherServer);

    session.renew();

    Waits.await("the loss")
        .until(() -> session.log().events().contains(new Event.Missing(Set.of(held.id()))));
  }

  @Test
  void lostReleaseBeyondTheFirstPage_isRepeated_evenIfItsRowCannotBeReadAtFirst() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      open(database);
      Request released = session.acquire("job");
      Row backup = database.row("job");
      session.release(released);
      database.restore(backup);
      database.update(
          "INSERT INTO %s SELECT ('La' || n)::bytea, ?, 0, '' FROM generate_series(1, ?) n"
              .formatted(database.resourceTable()),
          backup.version(),
          RowReader.PAGE_SIZE);
      AtomicBoolean failNextRead = new AtomicBoolean(true);
      network.rewrite(text -> {
        if (text.contains("THEN NULL ELSE state") && failNextRead.getAndSet(false)) {
          throw new IllegalStateException("The driver has failed");
        }
        return onAnotherServer(text);
      });

      session.renew();

      database.awaitEntries("job", 0);
      assertThat(failNextRead).isFalse();
    }
  }

  @OnEachDatabase
  void versionThatRepeatsAfterAReconnect_isNotMistakenForTheCachedOne(StoreFixture database)
      throws Exception {
    open(database);
    session.release(session.acquire("job"));
    long cached = database.row("job").version();
    database.session().acquire("job");
    Row taken = database.row("job");
    database.restore(Row.parse(taken.key(), cached, taken.fence(), taken.state()));
    for (long connection : network.connectionIds()) {
      database.terminate(connection);
    }
    session.acquire("other");

    assertThat(session.send(tryOnce("job"))).isEqualTo(new RequestAnswer.Refused());
  }

  @Test
  void raiseWhileADumpHasYetToRestoreTheFloor_isNotConfirmedEarly() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      open(database);
      long floor = database.clock() + DAYS.toMicros(1);
      await(session.store().raiseSequences(floor));
      database.direct().sessions().delete(SessionTable.FLOOR_ID);
      network.beforeNext(
          "create_time", () -> database.tables().run(it -> it.sessions().raiseFloor(floor)));

      await(session.store().raiseSequences(floor + 1));

      assertThat(await(session.store().highestSequence())).isEqualTo(floor + 1);
    }
  }

  private static String onAnotherServer(String statement) {
    return statement.replace("SELECT CONCAT_WS(' ',", "SELECT CONCAT_WS(' ', 'promoted',");
  }
}
