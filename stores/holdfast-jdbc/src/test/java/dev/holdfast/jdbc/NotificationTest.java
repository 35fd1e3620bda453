package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.waitFor;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.connection.ListenerSocketFactory;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.SessionLog.Event;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.PgBouncer;
import java.net.InetAddress;
import java.net.Socket;
import java.net.SocketException;
import java.net.URLEncoder;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import javax.net.SocketFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * PostgreSQL's notifications. A holder never polls its row, so it learns of a waiter only through a
 * notification.
 */
class NotificationTest {

  private final StoreFixture database = new StoreFixture(DatabaseProgram.POSTGRESQL);

  @AfterEach
  void close() {
    database.close();
  }

  @Test
  void withoutItsListenConnection_aWaiterPolls_untilItListensAgain() throws Exception {
    TcpProxy proxy = database.proxy();
    RawSession session = database.session(listenUrl(proxy.port()));
    RawSession other = database.session();
    Request held = other.acquire("job");
    Request waiting = waitFor("job");
    session.send(waiting);

    proxy.refuse();
    proxy.reset();
    Waits.await("polling").until(() -> !isListening(session));
    other.release(held);

    Waits.await("the grant").until(() -> session.log().grants().size() == 1);
    assertThat(session.log().grants().get(0).id()).isEqualTo(waiting.id());
    proxy.restore();
    Waits.await("listening").until(() -> isListening(session));
    assertIsNotified(session);
  }

  /** The TTL is so long that no renewal can be what empties the cache. */
  @Test
  void droppedConnections_emptyTheLockCache() throws Exception {
    LockClient caching = database.client("ttl=1h", "lockCache=1h", "ApplicationName=caching");
    caching.lock("job").acquire().close();
    Lease inUse = caching.lock("in use").acquire();
    assertThat(database.row("job").entries()).hasSize(1);

    String drop =
        "SELECT count(pg_terminate_backend(pid)) FROM pg_stat_activity"
            + " WHERE application_name = 'caching'";
    assertThat(database.direct().sql().queryString(drop)).isEqualTo("3");

    database.awaitEntries("job", 0);
    assertThat(database.client().lock("job").tryLock()).isTrue();
    // A lock that was in use is kept, but a waiter of it may have gone unnoticed.
    assertThat(database.row("in use").entries()).hasSize(1);
    inUse.close();
    database.awaitEntries("in use", 0);
    Waits.await("caching again")
        .until(() -> {
          caching.lock("later").acquire().close();
          return database.row("later").entries().size() == 1;
        });
  }

  @Test
  void behindPgBouncer_aClientWarnsAndPolls() throws Exception {
    PgBouncer pooler = database.closeLater(PgBouncer.inFrontOf(database.server()));
    LogCapture log = database.closeLater(LogCapture.ofAllLevels());

    RawSession session = database.sessionAt(database.tables().uriThrough(pooler.port()));

    assertThat(isListening(session)).isFalse();
    Waits.await("the warning")
        .until(() -> log.printed().stream().anyMatch(line -> line.contains("set listenUrl")));
    // The pooler's server connections, which the application shares, have no subscription.
    assertThat(log.printed()).noneMatch(line -> line.contains("LISTEN"));
  }

  @Test
  void behindPgBouncer_listenUrlRestoresNotifications() throws Exception {
    PgBouncer pooler = database.closeLater(PgBouncer.inFrontOf(database.server()));
    String uri = database.tables().uriThrough(pooler.port());

    RawSession session = database.sessionAt(uri + "&" + listenUrl(database.server().port()));

    assertThat(isListening(session)).isTrue();
    assertIsNotified(session);
  }

  @Test
  void listenUrlOfAnotherDatabase_isDetected_andWaitersPoll() throws Exception {
    String elsewhere = listenUrl(database.server().port()).replace("postgres%3F", "template1%3F");

    RawSession session = database.session(elsewhere, "timeout=1s");

    assertThat(isListening(session)).isFalse();
  }

  @Test
  void listener_readsFromASocketThatDoesNotDelayNotifications() {
    String address = StoreFixture.patient(database.tables().uri());

    try (LockClient client = LockClient.builder(address).clientName("prompt").connect()) {
      awaitListenerSocket(client);
    }
  }

  static void awaitListenerSocket(LockClient client) {
    Waits.await("a read from the listener's socket")
        .until(() ->
            Thread.getAllStackTraces().entrySet().stream()
                .filter(it -> it.getKey().getName().endsWith("-listen-" + client.name()))
                .flatMap(it -> Stream.of(it.getValue()))
                .anyMatch(it -> it.getClassName().contains("ListenerSocketFactory")));
  }

  /** Also checks the driver's timeout on which {@link ListenerSocketFactory} relies. */
  @Test
  void socketFactoryOfTheApplication_alsoServesTheListener() {
    RawSession session = database.session("socketFactory=" + RecordingSockets.class.getName());

    assertIsNotified(session);

    assertThat(RecordingSockets.LISTENER_TIMEOUTS).contains(1);
  }

  public static final class RecordingSockets extends SocketFactory {
    static final Set<Integer> LISTENER_TIMEOUTS = ConcurrentHashMap.newKeySet();

    @Override
    public Socket createSocket() {
      return new Socket() {
        @Override
        public synchronized void setSoTimeout(int millis) throws SocketException {
          if (Thread.currentThread().getName().contains("-listen-")) {
            LISTENER_TIMEOUTS.add(millis);
          }
          super.setSoTimeout(millis);
        }
      };
    }

    @Override
    public Socket createSocket(String host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
      throw new UnsupportedOperationException();
    }
  }

  private static String listenUrl(int port) {
    String address = "postgresql://127.0.0.1:" + port + "/postgres?user=holdfast";
    return "listenUrl=" + URLEncoder.encode(address, UTF_8);
  }

  /** A client that is not notified of later waiters must assume that there are some. */
  private static boolean isListening(RawSession session) {
    Request probe = waitFor("probe");
    RequestAnswer answer = session.send(probe);
    session.release(probe);
    return !((RequestAnswer.Granted) answer).grant().othersWait();
  }

  private void assertIsNotified(RawSession session) {
    Request held = session.acquire("notified");
    database.session().send(waitFor("notified"));
    Waits.await("the notification")
        .until(() -> session.log().events().contains(new Event.OthersWait(held.id())));
  }
}
