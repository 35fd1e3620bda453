package dev.holdfast.jdbc.session;

import dev.holdfast.LockView.Party;
import dev.holdfast.jdbc.admin.Sweeper;
import dev.holdfast.jdbc.commit.Committer;
import dev.holdfast.jdbc.commit.LocalSession;
import dev.holdfast.jdbc.connection.Connector;
import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.jdbc.connection.NotificationChannels;
import dev.holdfast.jdbc.connection.NotificationListener;
import dev.holdfast.jdbc.connection.Worker;
import dev.holdfast.jdbc.promotion.PauseReport;
import dev.holdfast.jdbc.promotion.Promotions;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.SessionTable;
import dev.holdfast.jdbc.table.SqlFunction;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;

/** Opens a client's sessions, and owns the threads and connections that they share. Thread-safe. */
public final class SessionManager {

  private static final Logger LOGGER = System.getLogger(SessionManager.class.getName());

  private final Connector connector;
  private final StoreContext context;
  private final String clientId = NotificationChannels.newClientId();
  private final Worker changeWorker;
  private final Worker renewalWorker;
  private final NotificationListener listener;
  private final Promotions promotions;
  private final Committer committer;
  private final Sweeper sweeper;
  private final AtomicLong sessionsOpened = new AtomicLong();
  private final AtomicLong reconciliations = new AtomicLong();
  private final Map<String, RevocationPoller> revocationPollers = new ConcurrentHashMap<>();
  private final Set<String> warnings = ConcurrentHashMap.newKeySet();

  /** Starts the threads, which connect on demand. */
  public SessionManager(Connector connector) {
    this.connector = connector;
    context = connector.context();
    changeWorker = new Worker(connector);
    renewalWorker = new Worker(connector);
    listener = new NotificationListener(connector, changeWorker, clientId, this::assumeWaiters);
    promotions =
        new Promotions(
            options().longestTtl(),
            revocationPollers::keySet,
            new PauseReport(context, connector::displayOptions));
    committer =
        new Committer(
            changeWorker,
            clientId,
            context.time(),
            options().timeout(),
            listener::isListening,
            promotions);
    sweeper = new Sweeper(changeWorker, committer, context.time());
    changeWorker.start(
        "changes", () -> Math.min(committer.runCycle(), changeWorker.connection().reconnect()));
    renewalWorker.start("renewals", () -> Long.MAX_VALUE);
  }

  /**
   * Opens all connections, so that none is refused if the server later reaches its connection
   * limit.
   */
  public CompletableFuture<Void> connect() {
    Duration timeout = options().connectTimeout();
    return changeWorker
        .submit(timeout, Tables::dialect)
        .thenCompose(dialect ->
            CompletableFuture.allOf(
                startListening(dialect), renewalWorker.submit(timeout, Tables::dialect)));
  }

  /** Completes when it is known whether notifications arrive, or after the timeout. */
  private CompletableFuture<Void> startListening(Dialect dialect) {
    return Futures.within(
            listener.start(dialect, this::onNotification),
            context.timeouts(),
            options().connectTimeout().toNanos(),
            TimeoutException::new)
        .exceptionally(stillConnecting -> null);
  }

  private void onNotification(RowKey key) {
    RevocationPoller poller = key.isResource() ? null : revocationPollers.get(key.name());
    if (poller != null) {
      poller.read();
    } else if (key.isResource()) {
      committer.refresh(key);
    }
  }

  /**
   * Treats every lock as contended, like those granted while the client polls, because
   * notifications of waiters may be lost. That empties the lock cache. {@code onDetached} would
   * also suspend calls, which do not need the notification connection.
   */
  private void assumeWaiters() {
    for (RevocationPoller poller : revocationPollers.values()) {
      poller.session().events().forward(SessionManager::reportWaiters);
    }
  }

  /** Includes the requests not yet granted, whose grant may be on its way. */
  private static void reportWaiters(SessionListener events) {
    events.known().stream()
        .filter(request -> request.resource().kind() == ResourceKind.LOCK)
        .forEach(request -> events.onOthersWait(request.id()));
  }

  public CompletableFuture<StoreSession> open(Duration ttl, SessionListener events) {
    return renewalWorker.submit(tables -> {
      long startNanos = time().nanos();
      String server = tables.serverIdentity();
      if (renewalWorker.connection().generation() > 1) {
        // What has dropped one connection may have dropped the other. A first acquisition needs
        // both, and has no time for two timeouts.
        committer.refreshAll(server, time().nanos() - startNanos);
      }
      // Also records the primary in tables that were created again.
      var unusedPrimary = promotions.check(tables, ttl);
      // A retry uses a new id, because the first insert may have been applied.
      String id = SessionTable.newId(clientId, sessionsOpened.incrementAndGet(), ttl);
      LocalSession local = new LocalSession(id, ttl, new SessionEventDispatcher(events));
      // The first connection attempt of a lazy client may have failed.
      var _ = listener.start(tables.dialect(), this::onNotification);
      Renewer renewer = new Renewer(this, local, server);
      tables.sessions().insert(id, ttl);
      committer.addSession(local);
      RevocationPoller poller = new RevocationPoller(this, context.scheduler(), local);
      revocationPollers.put(id, poller);
      poller.start();
      sweeper.runIfDue();
      return new JdbcSession(this, local, renewer, tables.dialect());
    });
  }

  void warnOnce(String template, String lockName) {
    LOGGER.log(
        warnings.add(template) ? Level.WARNING : Level.DEBUG,
        () -> template.replace("%s", lockName));
  }

  CompletableFuture<Void> delete(LocalSession session) {
    onEnded(session);
    // On the other worker, it would wait for a cycle of slow writes, and fail with them.
    return renewalWorker
        .submit(tables -> changeSession(tables, sessions -> sessions.delete(session.id())))
        .thenAccept(existed -> {});
  }

  /**
   * Runs a statement that returns whether its session exists. A session ends with its table. That
   * is not a failure, which would make an idle client create the tables again: between Flyway's
   * clean and migrate, the schema must stay empty.
   */
  static boolean changeSession(Tables tables, SqlFunction<SessionTable, Boolean> statement)
      throws SQLException {
    try {
      return statement.apply(tables.sessions());
    } catch (SQLException error) {
      if (DatabaseFailure.isMissingTable(error)) {
        return false;
      }
      throw error;
    }
  }

  void onEnded(LocalSession session) {
    if (revocationPollers.remove(session.id()) != null) {
      committer.removeSession(session);
    }
  }

  void sweepIfDue() {
    sweeper.runIfDue();
  }

  /** Scans the table for the entries of lost releases, and removes them. */
  void reconcile(LocalSession session) {
    long number = reconciliations.incrementAndGet();
    new Reconciler(this, context.scheduler(), session, () -> reconciliations.get() != number)
        .scanFrom(new byte[0]);
  }

  /** The worker for everything except opening and renewing sessions. */
  public Worker changeWorker() {
    return changeWorker;
  }

  public Promotions promotions() {
    return promotions;
  }

  public Committer committer() {
    return committer;
  }

  public NotificationListener listener() {
    return listener;
  }

  /** Describes this client and one of its threads, as inspections show them. */
  public Party requester(String thread, String note) {
    return new Party(context.clientName(), context.host(), context.pid(), thread, note);
  }

  Worker renewalWorker() {
    return renewalWorker;
  }

  JdbcOptions options() {
    return connector.options();
  }

  JdbcOptions displayOptions() {
    return connector.displayOptions();
  }

  Scheduler scheduler() {
    return context.scheduler();
  }

  TimeSource time() {
    return context.time();
  }

  boolean isListening() {
    return listener.isListening();
  }

  /** Stops the threads. Open sessions expire by their TTL. */
  public CompletableFuture<Void> close() {
    listener.close();
    revocationPollers.values().forEach(RevocationPoller::stop);
    return CompletableFuture.allOf(
        changeWorker.close().thenRun(committer::failPendingCalls), renewalWorker.close());
  }
}
