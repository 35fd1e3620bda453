package dev.holdfast.zookeeper.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.LongSupplier;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.WatchedEvent;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.Watcher.Event.KeeperState;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.data.ACL;
import org.jspecify.annotations.Nullable;

/** One ZooKeeper session and the Apache client that owns it. Thread-safe; no method blocks. */
public final class SessionHandle {

  private static final System.Logger LOG = System.getLogger(SessionHandle.class.getName());

  /** The Apache client pauses for up to a second before it tries the next server. */
  private static final Duration SWITCH_TIME = Duration.ofSeconds(3);

  private static final int THREAD_WAIT_MILLIS = 1000;

  private static final class Client extends ZooKeeper {
    Client(String address, Duration ttl, Watcher watcher, HostProvider servers, ClientConfig config)
        throws IOException {
      super(
          address,
          (int) Math.min(ttl.toMillis(), Integer.MAX_VALUE / 4),
          watcher,
          false,
          servers,
          config);
    }

    void disconnect() {
      cnxn.disconnect();
    }

    /** Waits for the send and event threads, which no factory creates. */
    void awaitThreads() throws InterruptedException {
      var _ = testableWaitForShutdown(THREAD_WAIT_MILLIS);
    }

    long lastZxid() {
      return cnxn.getLastZxid();
    }
  }

  private final ZooKeeperOptions options;
  private final StoreContext context;
  private final LongSupplier clock;
  private final ZooKeeperErrors errors;
  private final long openedAtNanos;
  private final ConnectionCheck check;
  private final Silence silence;
  private final Client client;
  private final AccessControl access;
  private final CompletableFuture<Void> connected = new CompletableFuture<>();
  private final CompletableFuture<Void> stopped = new CompletableFuture<>();
  private final AtomicBoolean stopping = new AtomicBoolean();
  private volatile @Nullable Watcher watcher;
  private volatile Scheduler.@Nullable Timer refreshTimer;
  private volatile Duration sessionTimeout = Duration.ZERO;
  private volatile boolean refreshRefusalLogged;
  private volatile boolean abandoned;

  /** When the current connection was established. The client's event thread writes it. */
  private volatile long connectedAtNanos;

  /** When the connection was lost, or null while connected. Written by event and timer threads. */
  private volatile @Nullable Long disconnectedAtNanos;

  SessionHandle(
      ZooKeeperOptions options,
      StoreContext context,
      ZooKeeperErrors errors,
      Duration ttl,
      ServerRotation servers,
      ClientConfig config,
      ConnectionCheck check)
      throws IOException {
    this.options = options;
    this.check = check;
    this.context = context;
    this.clock = context.time()::nanos;
    this.errors = errors;
    silence = new Silence(clock);
    openedAtNanos = context.time().nanos();
    client = new Client(options.hosts() + options.chroot(), ttl, this::onEvent, servers, config);
    servers.useSessionTimeout(client::getSessionTimeout);
    access = new AccessControl(client, options, context, errors);
  }

  /** Runs on the client's event thread. */
  private void onEvent(WatchedEvent event) {
    KeeperState state = event.getState();
    if (stopping.get()) {
      if (state == KeeperState.SyncConnected
          && event.getType() == Watcher.Event.EventType.None
          && abandoned) {
        // A handshake that raced with disconnect() has revived the client, so disconnect it again.
        Connector.blockingExecutor(context).execute(client::disconnect);
      }
      return;
    }
    switch (state) {
      case SyncConnected -> {
        connectedAtNanos = clock.getAsLong();
        disconnectedAtNanos = null;
        onActivity();
        connected.complete(null);
      }
      case Disconnected -> onConnectionLoss();
      case AuthFailed -> connected.completeExceptionally(failure(Code.AUTHFAILED, "/", ""));
      default -> {}
    }
    Watcher current = watcher;
    if (current != null) {
      current.process(event);
    }
  }

  /** Records a lost connection. Pending calls fail before the state change is delivered. */
  public void onConnectionLoss() {
    if (disconnectedAtNanos == null) {
      disconnectedAtNanos = clock.getAsLong();
      if (watcher != null && !stopping.get()) {
        check.onLoss(silence.explainsLoss(sessionTimeout));
      }
    }
  }

  /** Records a reply or a watch event. */
  public void onActivity() {
    silence.onActivity();
    check.onActivity();
  }

  /**
   * Whether a renewal without a reply must test the connection to keep the leases. A needless test
   * does harm: a stalled server cannot release the test's socket, which then counts against its
   * {@code maxClientCnxns} or fills its listen queue, ahead of the session's new connection.
   *
   * @param provenNanos the time from which the leases count the session timeout
   */
  public boolean renewalNeedsTest(long provenNanos, long roundTripNanos) {
    // With several servers, the renewal's timeout causes a failover.
    return options.endpoints().size() == 1
        && !silence.endsInTime(sessionTimeout, provenNanos, roundTripNanos);
  }

  /** Called when a request is likely to time out. */
  public void onLate() {
    if (disconnectedAtNanos == null && !stopping.get()) {
      check.onLate(sessionTimeout);
    }
  }

  /** Called just before a request times out. */
  public void onUnanswered(long sentNanos, boolean needsTest) {
    if (sentNanos - connectedAtNanos > 0 && disconnectedAtNanos == null && !stopping.get()) {
      silence.onUnanswered();
      if (needsTest) {
        check.onTimeout(sessionTimeout, this::reconnect);
      }
    }
  }

  boolean isSwitchingServers() {
    Long since = disconnectedAtNanos;
    return since != null && clock.getAsLong() - since < SWITCH_TIME.toNanos();
  }

  /** Completes when the session is usable; {@code stateWatcher} receives the events after that. */
  CompletableFuture<SessionHandle> establish(Watcher stateWatcher) {
    return connected
        .thenCompose(done -> checkAccess())
        .thenApply(done -> {
          watcher = stateWatcher;
          // The timeout is cached, because the Apache client resets its own value when the
          // session expires.
          sessionTimeout = Duration.ofMillis(client.getSessionTimeout());
          if (sessionTimeout.isZero() || !client.getState().isAlive()) {
            throw failure(Code.SESSIONEXPIRED, "/", "");
          }
          scheduleRefresh();
          return this;
        });
  }

  private CompletionStage<Void> checkAccess() {
    return access
        .refresh()
        .exceptionallyCompose(failure -> {
          boolean connectionLost =
              Futures.cause(failure) instanceof KeeperException.ConnectionLossException;
          if (connectionLost && options.sasl().isPresent()) {
            throw errors.unavailable(
                "closed the connection during SASL authentication; check the JAAS section '"
                    + options.sasl().get()
                    + "'",
                "");
          }
          // The Apache client queues the retry until it has reconnected.
          return connectionLost && !stopping.get()
              ? checkAccess()
              : CompletableFuture.failedFuture(failure);
        });
  }

  private void scheduleRefresh() {
    if (access.canChange() && !stopping.get()) {
      refreshTimer = context.scheduler().schedule(this::refreshAccess, sessionTimeout.toNanos());
    }
  }

  private void refreshAccess() {
    if (stopping.get() || !client.getState().isAlive()) {
      return;
    }
    access
        .refresh()
        .whenComplete((done, failure) -> {
          if (failure == null) {
            silence.onActivity();
            refreshRefusalLogged = false;
          } else if (!refreshRefusalLogged
              && errors.of(failure, "") instanceof StoreRefusedException refused) {
            refreshRefusalLogged = true;
            LOG.log(System.Logger.Level.WARNING, refused.getMessage());
          }
          scheduleRefresh();
        });
  }

  /** The Apache client; its paths are relative to the chroot. */
  public ZooKeeper zk() {
    return client;
  }

  /** The zxid that the server had reached when it sent its latest reply. */
  public long lastZxid() {
    return client.lastZxid();
  }

  /** The ACL for a node that is created now. */
  public List<ACL> acl() {
    return access.acl();
  }

  /** The session timeout that the server granted when the session was opened. */
  public Duration sessionTimeout() {
    return sessionTimeout;
  }

  /** A timestamp taken just before the session was requested. */
  public long openedAtNanos() {
    return openedAtNanos;
  }

  /** Translates a result code. */
  public HoldfastException failure(Code code, @Nullable String path, String lockName) {
    return errors.of(code, path, lockName);
  }

  /**
   * Moves the session to another server, if there is one; pending calls fail with a connection
   * loss. On its own, the client waits for a silent server for two thirds of the session timeout.
   */
  public void failover() {
    if (options.endpoints().size() > 1) {
      reconnect();
    }
  }

  private void reconnect() {
    if (disconnectedAtNanos == null && client.getState().isConnected()) {
      onConnectionLoss();
      Connector.blockingExecutor(context)
          .execute(() -> {
            try {
              client.getTestable().closeSocket();
            } catch (IOException alreadyBroken) {
              // The client reconnects in either case.
            }
            // The send thread notices a closed socket only when it has something to send.
            client.exists("/", false, (code, path, _, stat) -> {}, null);
          });
    }
  }

  /** Ends the session if a server responds in time, and stops the client. Never fails. */
  public CompletableFuture<Void> close() {
    // Without a handshake, closing would wait for a server that may never answer.
    return stop(!connected.isDone());
  }

  /** Stops the client and leaves the session to expire. Never fails. */
  public CompletableFuture<Void> abandon() {
    return stop(true);
  }

  CompletionStage<Void> stopped() {
    return stopped;
  }

  private CompletableFuture<Void> stop(boolean abandon) {
    if (stopping.compareAndSet(false, true)) {
      abandoned = abandon;
      Scheduler.Timer timer = refreshTimer;
      if (timer != null) {
        timer.cancel();
      }
      Connector.blockingExecutor(context)
          .execute(() -> {
            try {
              if (!abandon) {
                client.close();
              }
              client.disconnect();
              stopped.complete(null);
              // A closing lock client waits for this thread.
              client.awaitThreads();
            } catch (InterruptedException e) {
              Thread.currentThread().interrupt();
            } finally {
              stopped.complete(null);
            }
          });
    }
    return stopped.copy();
  }
}
