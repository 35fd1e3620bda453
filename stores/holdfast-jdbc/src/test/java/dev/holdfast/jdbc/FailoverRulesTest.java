package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules that make a crash or a failover safe, tested without a second server. */
class FailoverRulesTest {

  @Test
  void grantsAndRenewals_commitDurably_whateverTheConnectionsDefault() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      for (String table : List.of(database.resourceTable(), database.sessionTable())) {
        database.update(
            "ALTER TABLE " + table + " ADD CHECK (current_setting('synchronous_commit') = 'on')");
      }
      assertThat(database.direct().sql().queryString("SHOW synchronous_commit")).isEqualTo("off");
      RawSession session = database.session();

      session.release(session.acquire("job"));
      session.acquire("job");
      assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
    }
  }

  @Test
  void readFromAReplica_isNotUsed() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL)) {
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      RawSession session = database.session(network.dataSource());
      database.session().acquire("job");
      network.rewrite(text -> text.replace("pg_is_in_recovery()", "TRUE"));

      assertThatThrownBy(() -> session.send(tryOnce("job")))
          .isInstanceOf(StoreUnavailableException.class)
          .hasMessageContaining("replica");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"'wsrep_on', 'ON'", "'group_replication_single_primary_mode', 'OFF'"})
  void multiPrimaryCluster_isRefused(String variable) throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      network.rewrite(text -> text.contains("'wsrep_on'") ? "SELECT " + variable : text);

      assertThatThrownBy(() -> database.connect(network.dataSource()))
          .isInstanceOf(StoreRefusedException.class)
          .hasMessageContaining("multi-primary");
    }
  }

  @OnEachDatabase
  void clockBehindTheLastGrant_doesNotLowerTokens_evenIfTheRowIsLost(StoreFixture database)
      throws Exception {
    RawSession earlier = database.session();
    earlier.release(earlier.acquire("job"));
    Row row = database.row("job");
    long ahead = row.version() + TimeUnit.HOURS.toMicros(1);
    database.restore(Row.parse(row.key(), ahead, row.fence(), row.state()));
    RawSession session = database.session();

    Request first = session.acquire("job");
    long sequence = holder(database).sequence();
    assertThat(sequence).isGreaterThan(ahead);

    session.release(first);
    database.tables().deleteRow(row.key());
    session.acquire("job");
    assertThat(holder(database).sequence()).isGreaterThan(sequence);
  }

  @OnEachDatabase
  void lostGrant_isReportedByTheRenewal_althoughTheLockHasAnotherHolder(StoreFixture database) {
    RawSession session = database.session();
    Request lost = session.acquire("job");
    database.tables().deleteRow(StoreFixture.keyOf("job"));
    database.session().acquire("job");

    session.renewHolding(lost);

    assertThat(session.log().events()).contains(new Event.Missing(Set.of(lost.id())));
  }

  @OnEachDatabase
  void lostExtensionAndRelease_areRepeatedWhenTheRowIsRead(StoreFixture database) throws Exception {
    RawSession session = database.session();
    Request held = session.acquire("job");
    await(session.spi().settle(held.resource(), held.id(), Duration.ofMinutes(10)));
    Row backup = database.row("job");
    await(session.spi().extendLeaseTime(held.resource(), held.id(), Duration.ofHours(1)));
    Entry extended = holder(database);

    database.restore(backup);
    session.send(tryOnce("job"));
    assertThat(holder(database)).isEqualTo(extended);

    session.release(held);
    database.restore(backup);
    session.acquire("job");
  }

  @OnEachDatabase
  void lostRelease_isRepeatedOnAnotherServer_evenIfTheFirstScanFails(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    Request kept = session.acquire("kept");
    Request released = session.acquire("job");
    Row backup = database.row("job");
    session.release(released);
    database.restore(backup);
    AtomicInteger scans = new AtomicInteger();
    // Fails the scan, also when it is repeated on a new connection, and changes the server's
    // identity.
    network.rewrite(text ->
        text.contains("POSITION(? IN state)") && scans.incrementAndGet() <= 2
            ? "INVALID " + text
            : text.replace("SELECT CONCAT_WS(' ',", "SELECT CONCAT_WS(' ', 'promoted',"));

    session.renewHolding(kept);

    database.awaitEntries("job", 0);
    assertThat(scans).hasValueGreaterThan(2);
    assertThat(session.release(kept)).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
  }

  /** Otherwise, the lease would stay valid beyond the pause. */
  @OnEachDatabase
  void renewalAfterAPromotion_failsUntilTheLostGrantIsReclaimed(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    session.acquire("kept");
    Request lost = session.acquire("job");
    database.tables().deleteRow(StoreFixture.keyOf("job"));
    database.direct().primaryRows().insertPause(RawSession.TTL);
    String write = "(UPDATE|INSERT( IGNORE)? INTO) \\w+_resource .*";
    network.rewrite(text -> text.matches(write) ? "INVALID" : onAnotherServer(text));

    assertThatThrownBy(session::renew).isInstanceOf(HoldfastException.class);

    network.rewrite(FailoverRulesTest::onAnotherServer);
    Waits.await("a renewal").ignoreExceptions().until(session::renew, RenewAnswer.RENEWED::equals);
    assertThat(holder(database).id()).isEqualTo(lost.id());
  }

  @OnEachDatabase
  void renewalAfterAPromotion_failsWhileLockCallsReachTheFormerPrimary(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    database.direct().primaryRows().insertPause(RawSession.TTL);
    network.rewrite(text ->
        Thread.currentThread().getName().contains("-renewals-") ? onAnotherServer(text) : text);

    assertThatThrownBy(session::renew).hasMessageContaining("reach different servers");
  }

  /** Changes the server number that a statement sees. */
  private static String onAnotherServer(String statement) {
    return statement
        .replace("pg_postmaster_start_time()", "(pg_postmaster_start_time() + interval '1 s')")
        .replace("@@global.server_id", "(@@global.server_id + 1)");
  }

  @Test
  void tableThatADumpHasYetToFill_grantsNothing() throws Exception {
    try (StoreFixture database = new StoreFixture(DatabaseProgram.MARIADB)) {
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      RawSession session = database.session(network.dataSource());
      session.acquire("other");
      database.session().acquire("job");
      String table = database.resourceTable();
      database.update("CREATE TABLE %1$s_new LIKE %1$s".formatted(table));
      database.update("RENAME TABLE %1$s TO %1$s_dump, %1$s_new TO %1$s".formatted(table));
      String fill = "INSERT IGNORE INTO %1$s SELECT * FROM %1$s_dump".formatted(table);

      HeldWrite insert = network.holdNextWrite();
      var answer = session.spi().request(tryOnce("job"));
      insert.deliverAndThen(() -> database.tables().run(it -> it.sql().update(fill)));

      assertThat(await(answer)).isEqualTo(new RequestAnswer.Refused());
    }
  }

  private static Entry holder(StoreFixture database) throws SQLException {
    return database.row("job").entries().get(0);
  }
}
