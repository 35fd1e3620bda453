package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.ScriptCall;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.redis.replication.ReplicaWaitConnection;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SessionIdentity;
import dev.holdfast.redis.topology.ClusterRedirect;
import dev.holdfast.redis.topology.Switchover;
import dev.holdfast.spi.Endpoint;
import io.lettuce.core.KeyScanArgs;
import io.lettuce.core.RedisCommandExecutionException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The logical connection of a shard (a partition of the store) to its primary, multiplexed over a
 * physical {@link NodeConnection}. Its epoch, a number that increases with each reconnect, lets the
 * Lua scripts reject calls from earlier connections. It is never reopened: {@link ShardReconnector}
 * replaces it, on the same or a different node connection.
 *
 * <p>It fails when its node connection fails, when the shard moves to another server, or when
 * {@link #fail} is called.
 *
 * <p>During slot migration it follows {@code ASK} redirects. It then uses two node connections and
 * fails if either does. Failing forces a new epoch. Otherwise a call that was delayed on the failed
 * node connection could take effect after newer calls. Thread-safe.
 */
public final class ShardConnection implements ScriptRunner {

  /** Receives messages and the disconnect. Called on network and timer threads; must not block. */
  public interface Listener {

    /** Called for each message on a subscribed channel. */
    void onMessage(String channel, String message);

    /** Called once when the connection fails. */
    void onDisconnected(ShardConnection connection);
  }

  /** Handles Cluster redirects. */
  public interface RedirectHandler {

    /** Called when the shard has moved permanently to another server. */
    void onMoved(Endpoint server);

    /** Attaches the shard connection to the target of an {@code ASK} redirect. */
    CompletionStage<NodeConnection> attachToNode(Endpoint server, ShardConnection connection);
  }

  private final NodeConnection node;
  private final long epoch;
  private final String epochText;
  private final Listener listener;
  private final RedirectHandler redirectHandler;
  private final ScriptBatcher batcher;
  private final SwitchoverGate gate;
  private final ShardSubscriptions subscriptions;
  private final AtomicReference<@Nullable Throwable> failureCause = new AtomicReference<>();

  /** Node connections that {@code ASK} redirects have led to. */
  private final Set<NodeConnection> redirectNodes = ConcurrentHashMap.newKeySet();

  // A key of the shard that is read to check slot ownership. Written once by a network thread,
  // before the connection is published.
  private volatile String probeKey = "";

  private ShardConnection(
      NodeConnection node,
      long epoch,
      Listener listener,
      RedirectHandler redirectHandler,
      Switchover switchover) {
    this.node = node;
    this.epoch = epoch;
    this.epochText = Long.toString(epoch);
    this.listener = listener;
    this.redirectHandler = redirectHandler;
    this.batcher = new ScriptBatcher(new UnbatchedRunner(), node::execute);
    this.gate = new SwitchoverGate(this, switchover);
    this.subscriptions = new ShardSubscriptions(this, node, listener);
  }

  /**
   * Creates a shard connection on a node connection; returns null if the node connection has
   * closed.
   */
  public static @Nullable ShardConnection attach(
      NodeConnection node, long epoch, Listener listener, RedirectHandler redirectHandler) {
    return attach(node, epoch, listener, redirectHandler, new Switchover(node.time(), () -> {}));
  }

  /** Creates a shard connection that takes part in its store's switchovers, unlike a probe's. */
  static @Nullable ShardConnection attach(
      NodeConnection node,
      long epoch,
      Listener listener,
      RedirectHandler redirectHandler,
      Switchover switchover) {
    ShardConnection connection =
        new ShardConnection(node, epoch, listener, redirectHandler, switchover);
    return node.attach(connection) ? connection : null;
  }

  /** Returns the epoch, which is higher than that of every earlier connection of the shard. */
  public long epoch() {
    return epoch;
  }

  /** Returns the session id and epoch that the session's script calls carry on this connection. */
  public SessionIdentity sessionIdentity(String session) {
    return new SessionIdentity(session, epochText);
  }

  /** Identifies the server process and its data set; changes after a restart or failover. */
  public String serverIdentity() {
    return node.serverIdentity();
  }

  /** Identifies the server process, regardless of its data set. */
  public String runId() {
    return node.serverInfo().runId();
  }

  /**
   * Whether the server reports its run id and replication id, which reveal a restart or failover.
   */
  public boolean reportsIdentity() {
    return node.serverInfo().reportsIdentity();
  }

  /** Whether the server uses sharded pub/sub. */
  public boolean usesShardedPubSub() {
    return node.usesShardedPubSub();
  }

  public ShardSubscriptions subscriptions() {
    return subscriptions;
  }

  SwitchoverGate gate() {
    return gate;
  }

  /** Whether calls are waiting for the end of a failover, instead of for the server. */
  public boolean isHoldingBack() {
    return !gate.isOpen();
  }

  /** Counts the replies which said that the shard's slot is migrating. */
  public long migrationReplies() {
    return gate.migrationReplies();
  }

  public NodeConnection node() {
    return node;
  }

  /**
   * Returns an upper bound on the server's start time on the local monotonic clock. It is derived
   * from the reported uptime, which is rounded to seconds.
   */
  public long serverStartNanos() {
    return node.serverStartNanos();
  }

  public Endpoint server() {
    return node.server();
  }

  /** Returns the server's host and port, for messages. */
  public String serverName() {
    return node.server().toString();
  }

  /** Whether the connection has failed. */
  public boolean isDown() {
    return failureCause.get() != null;
  }

  /** Returns the cause of the failure, or null while the connection is up. */
  @Nullable Throwable failureCause() {
    return failureCause.get();
  }

  // ---- scripts -----------------------------------------------------------------------------

  @Override
  public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
    return gate.call(script, () -> batcher.run(script, keys, arguments));
  }

  @Override
  public CompletionStage<List<String>> runForList(
      Script script, String[] keys, String... arguments) {
    return gate.call(script, () -> batcher.runForList(script, keys, arguments));
  }

  /** Returns a runner whose calls a failover does not hold back. */
  ScriptRunner withoutHoldBack() {
    return batcher;
  }

  /** Sends each call as a separate command. */
  private final class UnbatchedRunner implements ScriptRunner {
    @Override
    public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
      return evaluate(ScriptCall.returningString(script, keys, arguments));
    }

    @Override
    public CompletionStage<List<String>> runForList(
        Script script, String[] keys, String... arguments) {
      return evaluate(ScriptCall.returningList(script, keys, arguments));
    }
  }

  private <T> CompletionStage<T> evaluate(ScriptCall<T> call) {
    Throwable earlierFailure = failureCause.get();
    if (earlierFailure != null) {
      return CompletableFuture.failedFuture(earlierFailure);
    }
    CompletableFuture<T> reply = new CompletableFuture<>();
    node.evaluate(
        call,
        (value, error) -> {
          if (error != null) {
            gate.onError(error);
          }
          Optional<ClusterRedirect> redirect =
              error == null ? Optional.empty() : ClusterRedirect.of(error, node.server());
          if (redirect.isPresent() && !redirect.get().permanent()) {
            followAskRedirect(redirect.get().server(), call, reply);
          } else {
            completeCall(call, reply, value, error);
          }
        });
    return reply;
  }

  private <T> void followAskRedirect(
      Endpoint server, ScriptCall<T> call, CompletableFuture<T> reply) {
    sendToNode(
        server,
        reply,
        targetNode ->
            targetNode.evaluateAsking(
                call, (value, redirectError) -> completeCall(call, reply, value, redirectError)));
  }

  /**
   * Runs an action on the connection to another server, or fails the reply if that is impossible.
   */
  private void sendToNode(
      Endpoint server, CompletableFuture<?> reply, Consumer<NodeConnection> send) {
    redirectHandler
        .attachToNode(server, this)
        .whenComplete((targetNode, error) -> {
          if (error != null) {
            reply.completeExceptionally(error);
            return;
          }
          redirectNodes.add(targetNode);
          Throwable cause = failureCause.get();
          if (cause != null) {
            targetNode.detach(this, cause);
            reply.completeExceptionally(cause);
            return;
          }
          send.accept(targetNode);
        });
  }

  private <T> void completeCall(
      ScriptCall<T> call,
      CompletableFuture<T> reply,
      @Nullable T value,
      @Nullable Throwable error) {
    if (error instanceof RedisCommandExecutionException) {
      failIfMoved(error);
      node.isDueToOutdatedLogin(error)
          .thenAccept(outdated ->
              reply.completeExceptionally(outdated ? failLogin() : call.toException(error)));
      return;
    }
    Throwable cause = error != null ? error : failureCause.get();
    if (cause != null) {
      // A reply that arrives after the disconnect may be outdated, because a newer connection may
      // have reached another server since.
      reply.completeExceptionally(cause);
    } else {
      reply.complete(value);
    }
  }

  /** Closes the connections, so that their successors log in again, and returns the cause. */
  private Throwable failLogin() {
    Throwable cause = new ConnectionDownException("the connection's login is out of date");
    failNodeConnections(cause);
    return cause;
  }

  /** Fails this connection on {@code MOVED}, so that its successor connects to the new primary. */
  void failIfMoved(Throwable error) {
    Optional<ClusterRedirect> redirect = ClusterRedirect.of(error, node.server());
    if (redirect.isPresent() && redirect.get().permanent() && !isDown()) {
      redirectHandler.onMoved(redirect.get().server());
      failAsReplaced("the shard was moved to " + redirect.get().server());
      // Other shards on this server have probably moved too, and an idle shard would not notice for
      // a long time.
      node.shardConnections().forEach(ShardConnection::checkSlotOwnership);
    }
  }

  /**
   * Waits until enough replicas have every write that was acknowledged on this connection.
   *
   * @param markerKey the key of a dummy write, which gives {@code WAIT} a write to wait for
   * @return a stage that fails with {@link TooFewReplicasException} if too few replicas confirm in
   *     time, and with another exception if the outcome is unknown
   */
  public CompletionStage<Void> awaitReplication(String markerKey) {
    return awaitReplication(node, new ReplicaWaitConnection.Marker(markerKey, /* asking= */ false));
  }

  private CompletionStage<Void> awaitReplication(
      NodeConnection target, ReplicaWaitConnection.Marker marker) {
    Throwable earlierFailure = failureCause.get();
    if (earlierFailure != null) {
      return CompletableFuture.failedFuture(earlierFailure);
    }
    return target
        .awaitReplication(marker)
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(gate.onReplicationFailure(failure)))
        .thenAccept(confirmed -> {
          // The shard may have moved to another server, whose replicas were not checked.
          Throwable causeAfter = failureCause.get();
          if (causeAfter != null) {
            throw new CompletionException(causeAfter);
          }
        });
  }

  /**
   * Like {@link #awaitReplication(String)}, but covers only writes to the given key, which must be
   * a Redis hash. If the key has already migrated to another server, waits for that server's
   * replicas.
   */
  public CompletionStage<Void> awaitReplicationOfKey(String key) {
    return awaitReplication(key)
        .exceptionallyCompose(error -> {
          Optional<ClusterRedirect> redirect = ClusterRedirect.of(error, node.server());
          if (redirect.isEmpty() || redirect.get().permanent()) {
            return CompletableFuture.failedFuture(error);
          }
          CompletableFuture<NodeConnection> target = new CompletableFuture<>();
          sendToNode(redirect.get().server(), target, target::complete);
          return target.thenCompose(targetNode ->
              awaitReplication(
                  targetNode, new ReplicaWaitConnection.Marker(key, /* asking= */ true)));
        });
  }

  // ---- other commands ----------------------------------------------------------------------

  /**
   * Reads a key of the shard, which also verifies that the server owns the slot.
   *
   * @return the value; null if the key is absent or has already migrated
   */
  CompletionStage<@Nullable String> readProbeKey(String key) {
    probeKey = key;
    return node.get(key)
        .handle((text, error) -> {
          if (error == null) {
            return text;
          }
          Optional<ClusterRedirect> redirect = ClusterRedirect.of(error, node.server());
          if (redirect.isPresent() && !redirect.get().permanent()) {
            return null;
          }
          failIfMoved(error);
          throw new CompletionException(error);
        });
  }

  /** Fails this connection if the server no longer owns the shard's slot. */
  private void checkSlotOwnership() {
    if (probeKey.isEmpty()) {
      return;
    }
    CompletableFuture<@Nullable String> _ =
        node.get(probeKey)
            .whenComplete((text, error) -> {
              if (error != null) {
                failIfMoved(error);
              }
            });
  }

  /**
   * Scans a few hundred keys. Fails if the server no longer owns the shard, because the scan would
   * then silently omit its keys.
   *
   * @param cursor the {@code SCAN} cursor; 0 to start
   * @param pattern a Redis glob pattern
   */
  public CompletionStage<ScanPage> scan(String cursor, String pattern) {
    CompletionStage<ScanPage> found = node.scan(cursor, KeyScanArgs.Builder.matches(pattern));
    return readProbeKey(probeKey).thenCombine(found, (text, keys) -> keys);
  }

  /** Like {@link #scan}, but returns keys of type hash from any slot of the server. */
  public CompletionStage<ScanPage> scanHashes(String cursor, String pattern) {
    return node.scan(cursor, KeyScanArgs.Builder.matches(pattern).type("hash"));
  }

  // ---- failure -----------------------------------------------------------------------------

  /** Fails this connection. Its node connection stays open if other shards use it. */
  public void fail(Throwable cause) {
    if (failureCause.compareAndSet(null, cause)) {
      gate.onError(cause);
      if (node.detach(this, cause)) {
        subscriptions.unsubscribeAll();
      }
      redirectNodes.forEach(targetNode -> targetNode.detach(this, cause));
      listener.onDisconnected(this);
      subscriptions.notifyWatchers();
      gate.drain();
    }
  }

  /** Makes calls outlast the recovery from a flush, as they outlast a change of primary. */
  public void onDataLost() {
    gate.onReplaced();
  }

  /** Fails this connection because another server has taken over the shard. */
  void failAsReplaced(String reason) {
    gate.onReplaced();
    fail(new ConnectionDownException(reason));
  }

  /** For an unresponsive server: fails the node connections, and all shard connections on them. */
  public void failNodeConnections(Throwable cause) {
    node.fail(cause);
    redirectNodes.forEach(targetNode -> targetNode.fail(cause));
  }

  /** Returns the number of replies on the node connection. While it grows, the server is alive. */
  public long replyCount() {
    return node.replyCount();
  }

  @Override
  public String toString() {
    return "shard connection " + epoch + " to " + node.server();
  }
}
