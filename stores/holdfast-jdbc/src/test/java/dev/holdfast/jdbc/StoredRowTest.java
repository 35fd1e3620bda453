package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.waitFor;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView.Holder;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.tck.fixture.TestSession;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** Unusual contents of a row: special characters, the size limit, and other versions' formats. */
class StoredRowTest {

  private static final List<String> NAMES =
      List.of(
          "job",
          "JOB",
          "job ",
          "job  ",
          " job",
          "job\0",
          "job\0\0",
          "jöb",
          "jo\u0308b",
          "it's",
          "\"job\"",
          "'); DELETE FROM holdfast_resource; --",
          "back\\slash\\",
          "\\x00",
          "%_?",
          "{a,b}",
          "NULL",
          "line\nbreak",
          "😀",
          "😁",
          "x".repeat(1023) + "a",
          "x".repeat(1023) + "b",
          "😀".repeat(256));

  @OnEachDialect
  void namesThatACollationOrEscapingCouldConfuse_areDifferentLocks(StoreFixture database)
      throws Exception {
    LockClient holder = database.client();
    LockClient rival = database.client();

    // Started together, so that the names also pass through the statements for several rows.
    List<CompletableFuture<Lease>> leases =
        NAMES.stream().map(name -> holder.lock(name).acquireAsync(Duration.ZERO)).toList();
    leases.forEach(TestSession::await);
    List<CompletableFuture<Lease>> waiters =
        NAMES.stream().map(name -> rival.lock(name).acquireAsync()).toList();

    NAMES.forEach(name -> database.awaitEntries(name, 2));
    assertThat(database.tables().usedRows())
        .extracting(row -> row.key().name())
        .containsExactlyInAnyOrderElementsOf(NAMES);
    assertThat(rival.list("*")).hasSameSizeAs(NAMES);
    leases.forEach(lease -> lease.join().close());
    assertThat(waiters.stream().map(TestSession::await).map(Lease::name))
        .containsExactlyElementsOf(NAMES);
  }

  @OnEachDatabase
  void noteWithSpecialCharacters_isStored_andAddsNoFieldOrEntry(StoreFixture database)
      throws Exception {
    LockClient holder = database.client();
    LockClient observer = database.client();
    for (String note :
        List.of(
            "it's \"x\" \\ ? %41 😀", "a\0b", "x released=1\nid=y session=z", "😀".repeat(128))) {
      try (Lease lease = holder.lock("job").note(note).acquire()) {
        assertThat(database.row("job").entries()).hasSize(1);
        assertThat(observer.lock("job").inspect().holders())
            .singleElement()
            .returns(lease.fencingToken(), Holder::fencingToken)
            .returns(note, each -> each.party().note());
      }
    }
  }

  @OnEachDatabase
  void fullRow_refusesNewRequests_andStillServesItsQueue(StoreFixture database) throws Exception {
    RawSession session = database.session("timeout=1m");
    Request held = session.acquire("job");
    List<CompletableFuture<RequestAnswer>> answers = new ArrayList<>();
    // Long notes fill the row with fewer requests.
    for (int i = 0; i < 1000; i++) {
      RequestId id = new RequestId("waiter-" + i);
      Request request =
          new Request(
              id, held.resource(), true, true, Optional.empty(), "t".repeat(1000), "n".repeat(256));
      answers.add(session.spi().request(request).toCompletableFuture());
    }

    assertThatThrownBy(() -> TestSession.await(answers.get(999)))
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContainingAll("'job'", "row is full");
    assertThat(database.row("job").state().length).isBetween(990_000, 1_000_000);

    assertThat(session.release(held)).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    assertThat(database.row("job").entries().get(0))
        .matches(entry -> entry.granted() && entry.id().value().equals("waiter-0"));
    TestSession.await(session.spi().release(held.resource(), new RequestId("waiter-0")));
    assertThat(session.send(waitFor("job"))).isInstanceOf(RequestAnswer.Queued.class);
  }

  @OnEachDatabase
  void rowOfAnUnknownFormat_isRefusedAndLeftAlone(StoreFixture database) throws Exception {
    LockClient client = database.client();
    client.lock("job").acquire().close();
    String state = "v=2\nanything\n";
    overwrite(database, state);

    assertThatThrownBy(() -> client.lock("job").acquire())
        .isInstanceOf(StoreRefusedException.class)
        .hasMessageContainingAll("'job'", "unknown format");

    client.lock("other").acquire();
    assertThat(client.list("*")).extracting(LockSummary::name).containsExactly("other");
    assertThat(stateOf(database)).isEqualTo(state);
  }

  @OnEachDatabase
  void fieldsAndLinesOfANewerClient_surviveChanges(StoreFixture database) throws Exception {
    RawSession older = database.session();
    Request held = older.acquire("job");
    database.session().send(waitFor("job"));
    List<String> lines = stateOf(database).lines().toList();
    overwrite(
        database,
        "%s color=red\n%s\n%s priority=7\nlease-log=a%%20b\n"
            .formatted(lines.get(0), lines.get(1), lines.get(2)));

    older.release(held);

    assertThat(database.row("job").entries()).singleElement().matches(Entry::granted);
    assertThat(stateOf(database)).contains(" color=red", " priority=7", "\nlease-log=a%20b\n");
  }

  private static void overwrite(StoreFixture database, String state) throws SQLException {
    database.update(
        "UPDATE " + database.resourceTable() + " SET version = version + 1, state = ?",
        state.getBytes(UTF_8));
  }

  private static String stateOf(StoreFixture database) throws SQLException {
    String query = "SELECT state FROM " + database.resourceTable() + " WHERE name = ?";
    byte[] key = StoreFixture.keyOf("job").bytes();
    return database
        .direct()
        .sql()
        .query(query, row -> new String(row.getBytes(1), UTF_8), key)
        .get(0);
  }
}
