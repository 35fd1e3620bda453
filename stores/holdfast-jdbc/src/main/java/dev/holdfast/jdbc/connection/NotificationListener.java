package dev.holdfast.jdbc.connection;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Sql;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Receives a client's PostgreSQL notifications, on a thread and connection of its own. While it is
 * not listening, the client polls. Thread-safe.
 */
public final class NotificationListener {

  private static final Logger LOGGER = System.getLogger(NotificationListener.class.getName());

  /** After this long without a notification, a test message checks that they still arrive. */
  private static final Duration TEST_INTERVAL = Duration.ofSeconds(15);

  private static final long RETRY_MILLIS_MIN = 50;
  private static final long RETRY_MILLIS_MAX = 30_000;
  private static final int FAILURES_BEFORE_WARNING = 3;

  private final Connector connector;
  private final ConnectionSource source;
  private final Worker sender;
  private final String clientId;
  private final Runnable onInterrupted;
  private final AtomicBoolean started = new AtomicBoolean();
  private final CompletableFuture<Void> firstOutcome = new CompletableFuture<>();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final AtomicReference<@Nullable Connection> current = new AtomicReference<>();

  /** Written by the listener's thread. Why the client polls; empty while it listens. */
  private volatile String pollingReason = "the database has no notifications";

  /** Written by the thread that finds that this client can never listen. */
  private volatile boolean unsupported;

  /**
   * Creates an idle listener.
   *
   * @param sender sends the test messages, which must arrive from another connection
   * @param onInterrupted called on the listener's thread after {@link #isListening} has become
   *     false; must not block
   */
  public NotificationListener(
      Connector connector, Worker sender, String clientId, Runnable onInterrupted) {
    this.connector = connector;
    this.sender = sender;
    this.clientId = clientId;
    this.onInterrupted = onInterrupted;
    String clientName = connector.context().clientName();
    source =
        connector
            .options()
            .listenAddress()
            .<ConnectionSource>map(address -> new DriverSource(address, clientName))
            .orElse(connector.source());
  }

  public boolean isListening() {
    return pollingReason.isEmpty();
  }

  /** False once it is known that the database or the settings rule notifications out. */
  public boolean mayListen() {
    return !unsupported && connector.options().listen();
  }

  /** Why the client polls; empty while it listens. */
  public String pollingReason() {
    return pollingReason;
  }

  /**
   * Starts listening if the database allows it. Only the first call has an effect.
   *
   * @param receiver called on the listener's thread with each row to read; must not block
   * @return completes once it is known whether notifications arrive
   */
  public CompletableFuture<Void> start(Dialect dialect, Consumer<RowKey> receiver) {
    if (started.compareAndSet(false, true)) {
      if (dialect != Dialect.POSTGRESQL) {
        unsupported = true;
        firstOutcome.complete(null);
      } else if (!connector.options().listen()) {
        fallBackToPolling("listen=false");
      } else {
        pollingReason = "the notification connection is not open yet";
        connector.startThread("listen", () -> run(receiver));
      }
    }
    return firstOutcome;
  }

  private void run(Consumer<RowKey> receiver) {
    ListenerSocketFactory.useOnThisThread();
    int failures = 0;
    do {
      try {
        current.set(source.open(connector.credentials()));
        Connection connection = current.get();
        if (connection == null || closed.getCount() == 0 || !canListen(connection)) {
          return;
        }
        listen(connection, receiver);
      } catch (SQLException | RuntimeException error) {
        boolean wasListening = isListening();
        failures = wasListening ? 1 : failures + 1;
        SQLException cause = error instanceof SQLException sql ? sql : new SQLException(error);
        fallBackToPolling("the notification connection " + connector.failure(cause).getMessage());
        if (wasListening) {
          onInterrupted.run();
        }
        if (failures == FAILURES_BEFORE_WARNING) {
          warn();
        }
      } finally {
        disconnect();
      }
    } while (!awaitClose(Math.min(RETRY_MILLIS_MAX, RETRY_MILLIS_MIN << Math.min(failures, 16))));
  }

  /**
   * Returns false unless the connection uses PostgreSQL's own driver and no pooler. Behind a
   * pooler, LISTEN would subscribe a server connection that the application also uses, and the
   * application's driver would buffer the messages without limit.
   */
  private boolean canListen(Connection connection) throws SQLException {
    Connector.setTimeout(connection, connector.options().connectTimeout());
    connection.setAutoCommit(true);
    if (!PostgresDriver.isUsedBy(connection)) {
      unsupported = true;
      fallBackToPolling("the JDBC driver is not PostgreSQL's own");
    } else if (connector.options().listenAddress().isEmpty()
        && PostgresDriver.isBehindPooler(new Sql(connection))) {
      unsupported = true;
      fallBackToPolling(
          "a pooler such as PgBouncer is in between; set listenUrl to a direct address, or listen=false");
    } else {
      return true;
    }
    warn();
    return false;
  }

  /** Receives notifications until the connection fails or is closed, and then throws. */
  private void listen(Connection connection, Consumer<RowKey> receiver) throws SQLException {
    new Sql(connection).update("LISTEN " + NotificationChannels.channelOf(clientId));
    while (true) {
      // The test message names a row that never exists.
      Map<RowKey, Set<String>> test = Map.of(RowKey.revocationsOf(""), Set.of(clientId));
      var _ =
          sender.submit(tables -> {
            NotificationChannels.notify(tables, test);
            return true;
          });
      List<String> payloads =
          PostgresDriver.awaitNotifications(connection, connector.options().timeout());
      if (payloads.isEmpty()) {
        throw new SQLException("a test message did not arrive");
      }
      pollingReason = "";
      firstOutcome.complete(null);
      while (!payloads.isEmpty()) {
        payloads.forEach(payload -> NotificationChannels.parse(payload).ifPresent(receiver));
        payloads = PostgresDriver.awaitNotifications(connection, TEST_INTERVAL);
      }
    }
  }

  private void fallBackToPolling(String reason) {
    pollingReason = reason;
    firstOutcome.complete(null);
  }

  private void warn() {
    if (closed.getCount() != 0) {
      LOGGER.log(
          Level.WARNING,
          "Waiters poll {0}, because {1}",
          connector.displayOptions().address(),
          pollingReason);
    }
  }

  private boolean awaitClose(long millis) {
    try {
      return closed.await(millis, MILLISECONDS);
    } catch (InterruptedException ignored) {
      return closed.getCount() == 0;
    }
  }

  private void disconnect() {
    Connection connection = current.getAndSet(null);
    if (connection != null) {
      connector.abort(connection);
    }
  }

  public void close() {
    closed.countDown();
    disconnect();
    firstOutcome.complete(null);
  }
}
