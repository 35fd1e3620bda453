package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static java.util.concurrent.TimeUnit.MINUTES;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.proxy.TcpProxy;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;

/** The server stays up, but it or a proxy closes connections, as an idle timeout does. */
class ClosedConnectionTest {

  @OnEachDatabase
  void tryLock_afterTheServerHasClosedAllConnections_succeeds(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    Map<String, String> options = database.pollingOptions();
    LockClient client =
        database.closeLater(JdbcLocks.builder(network.dataSource(), options).connect());

    // The first statement opens the session, writes a cached row, or reads for a lease time.
    int terminated = 0;
    for (long leaseMinutes : List.of(-1L, -1L, 5L)) {
      List<Long> ids = network.connectionIds();
      for (long id : ids.subList(terminated, ids.size())) {
        database.terminate(id);
      }
      terminated = ids.size();

      assertLocksOnce(database, client.lock("job"), leaseMinutes);
    }
  }

  @OnEachDatabase
  void tryLock_afterAProxyHasResetAllConnections_succeeds(StoreFixture database) throws Exception {
    TcpProxy proxy = database.proxy();
    DistributedLock lock = database.connect(database.tables().uriThrough(proxy.port())).lock("job");
    assertLocksOnce(database, lock, -1);

    proxy.reset();

    assertLocksOnce(database, lock, -1);
  }

  private static void assertLocksOnce(
      StoreFixture database, DistributedLock lock, long leaseMinutes) throws Exception {
    assertThat(lock.tryLock(0, leaseMinutes, MINUTES)).isTrue();
    assertThat(database.row("job").entries()).hasSize(1);
    lock.unlock();
    database.awaitEntries("job", 0);
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void grantWhoseResponseIsLost_isFoundByTheRetry(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    session.release(session.acquire("job"));
    HeldWrite write = network.holdNextWrite();
    CompletionStage<RequestAnswer> answer = session.spi().request(tryOnce("job"));

    assertThat(write.deliverAndDisconnect()).isOne();

    long sequence = ((RequestAnswer.Granted) TestSession.await(answer)).grant().sequence();
    assertThat(database.row("job").entries()).extracting(Entry::sequence).containsExactly(sequence);
  }

  /** A transparent retry would find the request gone, and the lease would be reported as lost. */
  @OnEachDatabase
  void releaseWhoseResponseIsLost_fails(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    session.release(session.acquire("job"));
    Request held = session.acquire("job");
    HeldWrite write = network.holdNextWrite();
    CompletionStage<ReleaseAnswer> answer = session.spi().release(held.resource(), held.id());

    assertThat(write.deliverAndDisconnect()).isOne();

    assertThatThrownBy(() -> TestSession.await(answer))
        .isInstanceOf(StoreUnavailableException.class);
    session.acquire("job");
    assertThat(session.log().events()).isEmpty();
  }

  /**
   * All round trips of a reconnect must fit into {@code connectTimeout}. With one more than in
   * release 0.5, a client on a slow network might never reconnect.
   */
  @OnEachDatabase
  void reconnect_sendsFewStatements(StoreFixture database) throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    session.release(session.acquire("job"));
    database.terminate(network.connectionIds().get(1));
    int earlier = network.statements().size();

    assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);

    // The renewal fails on the old connection, and is repeated on the new one.
    List<String> statements = network.statements().stream().skip(earlier).toList();
    String renewal =
        statements.stream().filter(s -> s.startsWith("UPDATE")).findFirst().orElseThrow();
    assertThat(statements.subList(statements.indexOf(renewal) + 1, statements.lastIndexOf(renewal)))
        .hasSize(4);
  }

  /** A server at its connection limit would refuse a replacement. */
  @OnEachDatabase
  void newRenewalConnection_keepsTheConnectionForLockCalls_andStartsNoScan(StoreFixture database)
      throws Exception {
    database.awaitStableIdentity();
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    session.release(session.acquire("job"));
    int earlier = network.statements().size();
    database.terminate(network.connectionIds().get(1));

    assertThat(session.renew()).isEqualTo(RenewAnswer.RENEWED);
    // This call runs after any task that the renewal has queued.
    session.acquire("job");

    assertThat(network.connectionIds()).hasSize(3);
    assertThat(network.statements().stream().skip(earlier))
        .noneMatch(text -> text.contains("name > ?"));
  }
}
