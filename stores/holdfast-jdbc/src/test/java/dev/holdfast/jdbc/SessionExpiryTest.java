package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static dev.holdfast.tck.fixture.TestSession.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** A session is dead only once its row is absent, whatever a read says about its expiry. */
class SessionExpiryTest {

  @OnEachDialect
  void newAndRenewedSessions_lastForTheWholeTtl(StoreFixture database) throws Exception {
    long ttlMicros = RawSession.TTL.toNanos() / 1000;
    long beforeOpening = database.clock();
    RawSession session = database.session();
    assertThat(expiryOf(database, session) - ttlMicros).isBetween(beforeOpening, database.clock());

    long beforeRenewal = database.clock();
    assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
    assertThat(expiryOf(database, session) - ttlMicros).isBetween(beforeRenewal, database.clock());
  }

  @OnEachDatabase
  void renewalWithoutTheSessionTable_reportsTheSessionGone(StoreFixture database) throws Exception {
    RawSession session = database.session();
    database.update("DROP TABLE " + database.sessionTable());

    assertThat(session.renew()).isEqualTo(RenewAnswer.GONE);
  }

  @OnEachDatabase
  void renewalThatCommitsAfterTheExpiry_keepsTheLock(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    RawSession rival = database.session();
    Request held = holder.acquire("job");
    expire(database, holder);
    // Imitates a renewal that ran before the expiry but is slow to commit.
    Tables renewal = database.beginTransaction();
    setExpiry(renewal, holder, database.clock() + MINUTES.toMicros(5));

    assertThat(rival.send(tryOnce("job"))).isEqualTo(new RequestAnswer.Refused());
    renewal.sql().connection().commit();

    assertThat(rival.send(tryOnce("job"))).isEqualTo(new RequestAnswer.Refused());
    assertThat(holder.renew()).isEqualTo(RenewAnswer.RENEWED);
    assertThat(database.row("job").entries()).extracting(Entry::id).containsExactly(held.id());
  }

  @OnEachDatabase
  void reapingASessionThatWasRenewedSinceItWasRead_deletesNothing(StoreFixture database)
      throws Exception {
    RawSession holder = database.session();
    expire(database, holder);
    List<String> expired = database.direct().sessions().expired(10);
    assertThat(expired).containsExactly(holder.id());
    setExpiry(database.direct(), holder, database.clock() + MINUTES.toMicros(5));

    database.direct().sessions().reap(expired);

    assertThat(database.tables().sessions()).containsExactly(holder.id());
  }

  @OnEachDatabase
  void renewalAfterTheSessionWasReaped_reportsItGone(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    RawSession rival = database.session();
    holder.acquire("job");
    expire(database, holder);

    Request successor = rival.acquire("job");

    assertThat(holder.renew()).isEqualTo(RenewAnswer.GONE);
    assertThat(database.sessionRows()).isOne();
    assertThat(database.row("job").entries()).extracting(Entry::id).containsExactly(successor.id());
  }

  @OnEachDialect
  void expiredSession_cannotBeRenewed_evenBeforeItIsReaped(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    expire(database, holder);

    assertThat(holder.renew()).isEqualTo(RenewAnswer.GONE);
    assertThat(database.direct().sessions().expired(10)).containsExactly(holder.id());
  }

  @OnEachDialect
  void expiredSession_isGrantedNothingFromItsCachedRow(StoreFixture database) throws Exception {
    RawSession session = database.session();
    session.release(session.acquire("job"));
    expire(database, session);

    assertThat(session.send(tryOnce("job"))).isEqualTo(new RequestAnswer.Gone());
    assertThat(database.row("job").entries()).isEmpty();
  }

  @OnEachDatabase
  void overlappingRenewalsOfAnExpiredSession_bothReportItGone(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    expire(database, session);
    CompletableFuture<Boolean> bothStarted = new CompletableFuture<>();
    network.rewrite(text -> {
      await(bothStarted);
      return text;
    });

    var first = session.spi().renew();
    var second = session.spi().renew();
    bothStarted.complete(true);

    assertThat(await(first)).isEqualTo(RenewAnswer.GONE);
    assertThat(await(second)).isEqualTo(RenewAnswer.GONE);
  }

  private static void expire(StoreFixture database, RawSession session) throws SQLException {
    setExpiry(database.direct(), session, database.clock() - 1);
  }

  private static void setExpiry(Tables tables, RawSession session, long micros)
      throws SQLException {
    String statement = "UPDATE " + tables.names().session() + " SET expires = ? WHERE id = ?";
    assertThat(tables.sql().update(statement, micros, session.id().getBytes(UTF_8))).isOne();
  }

  private static long expiryOf(StoreFixture database, RawSession session) throws SQLException {
    String query = "SELECT expires FROM " + database.sessionTable() + " WHERE id = ?";
    return Long.parseLong(database.direct().sql().queryString(query, session.id().getBytes(UTF_8)));
  }
}
