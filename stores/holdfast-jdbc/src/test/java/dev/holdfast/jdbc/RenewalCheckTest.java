package dev.holdfast.jdbc;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import java.sql.SQLException;
import java.util.Set;
import java.util.function.UnaryOperator;

/** A renewal also checks that the session's locks are still in their rows. */
class RenewalCheckTest {

  @OnEachDatabase
  void longQueue_isNotTransferred(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    RawSession holder = database.sessionAt(database.tables().uriThrough(proxy.port()));
    Request held = holder.acquire("job");
    editState(database, state -> state + "id=waiter session=other units=1\n".repeat(30_000));
    long before = proxy.bytes();

    assertThat(holder.renewHolding(held)).isEqualTo(RenewAnswer.RENEWED);

    assertThat(proxy.bytes() - before).isBetween(4_000L, 30_000L);
    assertThat(holder.log().events()).isEmpty();
  }

  @OnEachDatabase
  void holderBeyondTheHeadOfItsRow_isFound(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    Request held = holder.acquire("job");
    editState(database, state -> state.replace("v=1", "v=1 future=" + "x".repeat(10_000)));

    assertThat(holder.renewHolding(held)).isEqualTo(RenewAnswer.RENEWED);

    assertThat(holder.log().events()).isEmpty();
  }

  @OnEachDatabase
  void holderThatARestoreHasPutBackInTheQueue_isMissing(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    Request held = holder.acquire("job");
    editState(database, state -> state.replaceFirst(" seq=\\d+", ""));

    holder.renewHolding(held);

    assertThat(holder.log().events()).containsExactly(new Event.Missing(Set.of(held.id())));
  }

  @OnEachDatabase
  void failingCheck_warnsOncePerOutage_andTheRenewalCounts(StoreFixture database) throws Exception {
    RawSession holder = database.session();
    Request held = holder.acquire("job");
    LogCapture log = database.closeLater(LogCapture.ofAllLevels());
    String table = database.resourceTable();

    for (int outages = 1; outages <= 2; outages++) {
      database.update("ALTER TABLE %1$s RENAME TO %1$s_away".formatted(table));
      assertThat(holder.renewHolding(held)).isEqualTo(RenewAnswer.RENEWED);
      assertThat(holder.renewHolding(held)).isEqualTo(RenewAnswer.RENEWED);
      database.update("ALTER TABLE %1$s_away RENAME TO %1$s".formatted(table));
      assertThat(holder.renewHolding(held)).isEqualTo(RenewAnswer.RENEWED);

      assertThat(log.printed())
          .filteredOn(line -> line.contains("WARNING: Session " + holder.id()))
          .hasSize(outages)
          .allMatch(line -> line.contains(table));
    }
    assertThat(holder.log().events()).isEmpty();
  }

  @OnEachDatabase
  void failedRelease_isNotReportedAsMissing_untilARenewalOmitsItsRequest(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession holder = database.session(network.dataSource());
    holder.release(holder.acquire("job"));
    Request held = holder.acquire("job");
    HeldWrite write = network.holdNextWrite();
    var release = holder.spi().release(held.resource(), held.id());
    assertThat(write.deliverAndDisconnect()).isOne();
    assertThatThrownBy(() -> TestSession.await(release))
        .isInstanceOf(StoreUnavailableException.class);

    holder.renewHolding(held);
    assertThat(holder.log().events()).isEmpty();

    holder.renew();
    holder.renewHolding(held);
    assertThat(holder.log().events()).containsExactly(new Event.Missing(Set.of(held.id())));
  }

  private static void editState(StoreFixture database, UnaryOperator<String> edit)
      throws SQLException {
    Row row = database.row("job");
    byte[] state = edit.apply(new String(row.state(), UTF_8)).getBytes(UTF_8);
    database.restore(Row.parse(row.key(), row.version() + 1, row.fence(), state));
  }
}
