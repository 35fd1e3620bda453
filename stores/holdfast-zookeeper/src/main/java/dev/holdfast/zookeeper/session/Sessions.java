package dev.holdfast.zookeeper.session;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.client.CallException;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.connection.Connector;
import dev.holdfast.zookeeper.connection.SessionHandle;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import dev.holdfast.zookeeper.layout.NodePaths;
import dev.holdfast.zookeeper.layout.SessionData;
import dev.holdfast.zookeeper.queue.ZooKeeperEntryStore;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.jspecify.annotations.Nullable;

/**
 * A store's ZooKeeper sessions. Queries, such as inspection and listing, use any open session, so
 * that a client normally has one connection. While no session is open, they share a spare session,
 * which is opened only for them and holds no locks. Thread-safe: the monitor guards the spare
 * session and its user count.
 */
public final class Sessions {
  private static final System.Logger LOG = System.getLogger(Sessions.class.getName());
  private static final Duration SPARE_TIMEOUT = Duration.ofSeconds(10);

  private final Connector connector;

  private final Function<SessionHandle, SessionCalls> createCalls;
  private final Set<ZooKeeperSession> open = ConcurrentHashMap.newKeySet();
  // The number of consecutive sessions that expired at their first write.
  private final AtomicInteger consecutiveExpiries = new AtomicInteger();
  private @Nullable CompletableFuture<SessionCalls> spare;
  private int spareUsers;

  /** Creates the set of sessions, without opening one. */
  public Sessions(
      Connector connector, ZooKeeperOptions options, NodePaths paths, StoreContext context) {
    this.connector = connector;
    this.createCalls = handle -> new SessionCalls(handle, options, paths, context);
  }

  /** Opens a session and creates its nodes. */
  public CompletableFuture<StoreSession> open(Duration ttl, SessionListener listener) {
    StateRelay relay = new StateRelay();
    return connector
        .open(ttl, relay)
        .thenApply(createCalls)
        .thenCompose(calls ->
            register(calls)
                .handle((zxid, failure) -> {
                  if (failure != null) {
                    var _ = calls.handle().close();
                    throw registrationFailed(calls, failure);
                  }
                  consecutiveExpiries.set(0);
                  ZooKeeperSession session =
                      new ZooKeeperSession(
                          calls, new ZooKeeperEntryStore(calls), this, listener, zxid);
                  warnIfShortened(ttl, calls.handle().sessionTimeout());
                  open.add(session);
                  session.start();
                  relay.target.complete(session);
                  closeIdleSpare();
                  return session;
                }));
  }

  /**
   * Translates a failure to create the session's nodes. ZooKeeper's local sessions, which exist on
   * one server only, cannot create ephemeral nodes unless upgrading is enabled. Only the leader
   * returns a specific error for that; a follower reports the session as expired.
   */
  private HoldfastException registrationFailed(SessionCalls calls, Throwable failure) {
    return CallException.isExpiry(failure) && consecutiveExpiries.incrementAndGet() > 1
        ? calls
            .errors()
            .unavailable(
                "expires each new session at its first write; if the servers have localSessionsEnabled=true, also set localSessionsUpgradingEnabled=true",
                "")
        : calls.translate(failure, "");
  }

  private static void warnIfShortened(Duration ttl, Duration granted) {
    if (granted.toMillis() < ttl.toMillis()) {
      LOG.log(
          System.Logger.Level.WARNING,
          "ZooKeeper shortened the session TTL from {0} to {1}; raise its maxSessionTimeout",
          DurationText.of(ttl),
          DurationText.of(granted));
    }
  }

  private static CompletableFuture<Long> register(SessionCalls calls) {
    // Reading the floor lets the first entry be written with the right offset.
    calls.floor().prefetch();
    NodePaths paths = calls.paths();
    String text = SessionData.of(calls.context(), calls.handle().sessionTimeout()).format();
    return calls
        .multiWithParents(
            List.of(
                calls.create(paths.session(calls.session()), text, CreateMode.EPHEMERAL),
                calls.create(paths.contention(calls.session()), "", CreateMode.EPHEMERAL),
                SessionCalls.touch(paths.sessions())),
            calls.deadline())
        .thenApply(result -> result.lastStat().getMzxid());
  }

  void onEnded(ZooKeeperSession session) {
    open.remove(session);
  }

  /** Returns the request interface of any open session. */
  public Optional<SessionCalls> anyOpen() {
    return open.stream().map(ZooKeeperSession::calls).filter(Sessions::isAlive).findAny();
  }

  private static boolean isAlive(SessionCalls calls) {
    return calls.handle().zk().getState().isAlive();
  }

  /**
   * Runs an operation on any open session, or on the spare session. Syncs first, so that it reads
   * up-to-date data, and translates its failure.
   */
  public <T> CompletableFuture<T> query(
      String lockName, Function<SessionCalls, CompletableFuture<T>> operation) {
    return run(
        lockName, calls -> calls.syncThenRead(calls.deadline(), () -> operation.apply(calls)));
  }

  /** Like {@link #query}, for an operation that needs no sync. */
  public <T> CompletableFuture<T> run(
      String lockName, Function<SessionCalls, CompletableFuture<T>> operation) {
    Function<SessionCalls, CompletableFuture<T>> run =
        calls ->
            Futures.mapFailure(
                    operation.apply(calls), failure -> calls.translate(failure, lockName))
                .toCompletableFuture();
    return anyOpen()
        .map(run)
        .orElseGet(
            () -> borrowSpare().thenCompose(run).whenComplete((value, failure) -> returnSpare()));
  }

  private synchronized CompletableFuture<SessionCalls> borrowSpare() {
    if (spare == null
        || (spare.isDone()
            && (spare.isCompletedExceptionally() || !isAlive(Futures.resultOf(spare))))) {
      var _ = closeSpare();
      spare = connector.open(SPARE_TIMEOUT, event -> {}).thenApply(createCalls);
    }
    spareUsers++;
    return spare;
  }

  private synchronized void returnSpare() {
    spareUsers--;
    closeIdleSpare();
  }

  private synchronized void closeIdleSpare() {
    if (spareUsers == 0 && !open.isEmpty()) {
      var _ = closeSpare();
    }
  }

  /** Closes the spare session. If it is still connecting, the connector closes it instead. */
  private synchronized CompletableFuture<Void> closeSpare() {
    CompletableFuture<SessionCalls> closing = spare;
    spare = null;
    return closing == null || !closing.isDone()
        ? completedFuture(null)
        : closing.thenCompose(calls -> calls.handle().close()).exceptionally(failure -> null);
  }

  /** Disconnects. Sessions that are still open end by their timeout. */
  public CompletableFuture<Void> close() {
    open.forEach(ZooKeeperSession::abandon);
    return closeSpare().thenCompose(done -> connector.close());
  }

  /**
   * Buffers connection events, in order, until the session object exists. Runs on the event thread.
   */
  private static final class StateRelay implements Watcher {
    final CompletableFuture<ZooKeeperSession> target = new CompletableFuture<>();
    private CompletableFuture<ZooKeeperSession> delivered = target;

    @Override
    public void process(WatchedEvent event) {
      delivered =
          delivered.thenApply(session -> {
            session.onState(event);
            return session;
          });
    }
  }
}
