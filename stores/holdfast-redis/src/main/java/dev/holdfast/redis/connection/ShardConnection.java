package dev.holdfast.redis.connection;

import dev.holdfast.redis.driver.ScriptCall;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.error.TooFewReplicasException;
import dev.holdfast.redis.replication.ReplicaWaitConnection;
import dev.holdfast.redis.script.Caller;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.topology.ClusterRedirect;
import dev.holdfast.spi.Endpoint;
import io.lettuce.core.KeyScanArgs;
import io.lettuce.core.RedisCommandExecutionException;
import java.util.List;
import java.util.Map;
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
 * A shard's use of a wire, from its making to its end, with a number by which the store tells calls
 * of it from later ones. It never comes up again: another link takes its place, over the same wire
 * or another one.
 *
 * <p>It goes down with its wire, or alone: when the shard is kept by another server now, or when it
 * is told to.
 *
 * <p>While the shard moves to another server, calls that find their keys moved already are made
 * there, by leave of the one that has it still. Then the link uses two wires, and goes down with
 * either: what was sent over one must not arrive after what is sent over its successor.
 */
public final class ShardConnection implements ScriptRunner {

  /** Told of what a link did not ask for. Called on network and timer threads; never blocks. */
  public interface Listener {

    /** A message came over a channel that was subscribed to. */
    void onMessage(String channel, String message);

    /** The link is down. Called once. */
    void onDown(ShardConnection connection);
  }

  /** Knows the servers that a link is sent to. */
  public interface RedirectHandler {

    /** The shard is kept by another server for good. */
    void onMoved(Endpoint server);

    /** A wire to another server, which the link has joined. */
    CompletionStage<NodeConnection> attachToNode(Endpoint server, ShardConnection connection);
  }

  private final NodeConnection node;
  private final long epoch;
  private final String epochText;
  private final Listener listener;
  private final RedirectHandler redirectHandler;
  private final ScriptBatcher batcher;
  private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();

  /** What is listened to for this link, over a wire that may outlast it. */
  private final Set<String> subscribedChannels = ConcurrentHashMap.newKeySet();

  private final DeferredSubscriptions deferred = new DeferredSubscriptions(this);

  /** The callbacks of {@link #watch}, by channel. */
  private final Map<String, Runnable> watchers = new ConcurrentHashMap<>();

  /** Other wires that were used. */
  private final Set<NodeConnection> redirectNodes = ConcurrentHashMap.newKeySet();

  // Written once by the network before the link is handed out.
  private volatile String probeKey = "";

  private ShardConnection(
      NodeConnection node, long epoch, Listener listener, RedirectHandler redirectHandler) {
    this.node = node;
    this.epoch = epoch;
    this.epochText = Long.toString(epoch);
    this.listener = listener;
    this.redirectHandler = redirectHandler;
    this.batcher = new ScriptBatcher(new UnbatchedRunner(), node::execute);
  }

  /** Makes a link over a wire; null if that has ended. */
  public static @Nullable ShardConnection attach(
      NodeConnection node, long epoch, Listener listener, RedirectHandler redirectHandler) {
    ShardConnection connection = new ShardConnection(node, epoch, listener, redirectHandler);
    return node.attach(connection) ? connection : null;
  }

  /** The number of the link, higher than that of every earlier one of its shard. */
  public long epoch() {
    return epoch;
  }

  /** A session that calls over this link. */
  public Caller caller(String session) {
    return new Caller(session, epochText);
  }

  /** Tells the server process, and its data set, from others. */
  public String serverIdentity() {
    return node.serverIdentity();
  }

  /** Tells the server process from others, whatever data it has. */
  public String run() {
    return node.serverInfo().runId();
  }

  /** Whether the server reports the ids that reveal a restart or failover. */
  public boolean isIdentified() {
    return node.serverInfo().isIdentified();
  }

  /** Whether the server keeps messages within the shard. */
  public boolean isSharded() {
    return node.isSharded();
  }

  public NodeConnection node() {
    return node;
  }

  /**
   * The latest moment on the monotonic clock at which the server can have started, as far as its
   * own clock tells; but for the rounding of a second.
   */
  public long startedNanos() {
    return node.startedNanos();
  }

  public Endpoint server() {
    return node.server();
  }

  /** Host and port of the server, for people. */
  public String serverName() {
    return node.server().toString();
  }

  /** Whether it can't be used any more. */
  public boolean isDown() {
    return failure.get() != null;
  }

  /** Why the link is down; null while it is up. */
  @Nullable Throwable failureCause() {
    return failure.get();
  }

  // ---- scripts -----------------------------------------------------------------------------

  @Override
  public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
    return batcher.run(script, keys, arguments);
  }

  @Override
  public CompletionStage<List<String>> list(Script script, String[] keys, String... arguments) {
    return batcher.list(script, keys, arguments);
  }

  /** Sends each call as a command of its own. */
  private final class UnbatchedRunner implements ScriptRunner {
    @Override
    public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
      return evaluate(ScriptCall.returningString(script, keys, arguments));
    }

    @Override
    public CompletionStage<List<String>> list(Script script, String[] keys, String... arguments) {
      return evaluate(ScriptCall.returningList(script, keys, arguments));
    }
  }

  private <T> CompletionStage<T> evaluate(ScriptCall<T> call) {
    Throwable causeBefore = failure.get();
    if (causeBefore != null) {
      return CompletableFuture.failedFuture(causeBefore);
    }
    CompletableFuture<T> reply = new CompletableFuture<>();
    node.evaluate(
        call,
        (value, error) -> {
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

  /** Sends something over a wire to another server, or fails its answer. */
  private void sendToNode(
      Endpoint server, CompletableFuture<?> reply, Consumer<NodeConnection> send) {
    redirectHandler
        .attachToNode(server, this)
        .whenComplete(
            (targetNode, error) -> {
              if (error != null) {
                reply.completeExceptionally(error);
                return;
              }
              redirectNodes.add(targetNode);
              Throwable cause = failure.get();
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
      reply.completeExceptionally(call.toException(error));
      return;
    }
    Throwable cause = error != null ? error : failure.get();
    if (cause != null) {
      // What an answer says that comes after the end may be out of date: another link may have
      // asked another server since.
      reply.completeExceptionally(cause);
    } else {
      reply.complete(value);
    }
  }

  /** Where the shard has moved away, the link ends, and its successor goes where the shard is. */
  private void failIfMoved(Throwable error) {
    Optional<ClusterRedirect> redirect = ClusterRedirect.of(error, node.server());
    if (redirect.isPresent() && redirect.get().permanent() && !isDown()) {
      redirectHandler.onMoved(redirect.get().server());
      fail(new ConnectionDownException("the shard was moved to " + redirect.get().server()));
      // Other shards are likely to have moved with it, and may be silent for long.
      node.shardConnections().forEach(ShardConnection::checkSlotOwnership);
    }
  }

  /**
   * Sees that enough replicas have all that was answered over this link so far.
   *
   * @param markerKey a key of the shard to write to
   * @return completes when they have it; exceptionally with {@link TooFewReplicasException} if too
   *     few have it in time, and otherwise if it can't be found out
   */
  public CompletionStage<Void> awaitReplication(String markerKey) {
    return awaitReplication(node, new ReplicaWaitConnection.Marker(markerKey, false));
  }

  private CompletionStage<Void> awaitReplication(
      NodeConnection target, ReplicaWaitConnection.Marker markerKey) {
    Throwable causeBefore = failure.get();
    if (causeBefore != null) {
      return CompletableFuture.failedFuture(causeBefore);
    }
    return target
        .awaitReplication(markerKey)
        .thenAccept(
            confirmed -> {
              // The shard may be kept by another server by now, which was not asked.
              Throwable causeAfter = failure.get();
              if (causeAfter != null) {
                throw new CompletionException(causeAfter);
              }
            });
  }

  /**
   * Like {@link #awaitReplication(String)}, for writes to this one hash only. If it has migrated
   * ahead of its slot, the replicas of its new server confirm.
   */
  public CompletionStage<Void> awaitReplicationOfKey(String key) {
    return awaitReplication(key)
        .exceptionallyCompose(
            error -> {
              Optional<ClusterRedirect> redirect = ClusterRedirect.of(error, node.server());
              if (redirect.isEmpty() || redirect.get().permanent()) {
                return CompletableFuture.failedFuture(error);
              }
              CompletableFuture<NodeConnection> target = new CompletableFuture<>();
              sendToNode(redirect.get().server(), target, target::complete);
              return target.thenCompose(
                  targetNode ->
                      awaitReplication(targetNode, new ReplicaWaitConnection.Marker(key, true)));
            });
  }

  // ---- other commands ----------------------------------------------------------------------

  /**
   * Reads a key of the shard, by which the server also shows whether it keeps the shard.
   *
   * @return its text; null if there is none, or if it has moved already
   */
  CompletionStage<@Nullable String> readProbeKey(String key) {
    probeKey = key;
    return node.get(key)
        .handle(
            (text, error) -> {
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

  /** Sees whether the server still keeps the shard. */
  private void checkSlotOwnership() {
    if (probeKey.isEmpty()) {
      return;
    }
    CompletableFuture<@Nullable String> unused =
        node.get(probeKey)
            .whenComplete(
                (text, error) -> {
                  if (error != null) {
                    failIfMoved(error);
                  }
                });
  }

  /**
   * Looks for keys among some hundreds of the server's. Fails if the server does not keep the shard
   * any more, because it tells of none of its keys then.
   *
   * @param cursor where to go on; 0 at the beginning
   * @param pattern which keys, in the server's own syntax
   */
  public CompletionStage<ScanPage> scan(String cursor, String pattern) {
    CompletionStage<ScanPage> found = node.scan(cursor, KeyScanArgs.Builder.matches(pattern));
    return readProbeKey(probeKey).thenCombine(found, (text, keys) -> keys);
  }

  /** As {@link #scan}, for hashes of any slot that the server has. */
  public CompletionStage<ScanPage> scanHashes(String cursor, String pattern) {
    return node.scan(cursor, KeyScanArgs.Builder.matches(pattern).type("hash"));
  }

  /**
   * Runs a callback, on a network or timer thread, for each message of a channel and when the link
   * goes down. It replaces an earlier one. Unlike {@link #subscribe}, this is best effort: the link
   * stays up if the server ends the subscription.
   */
  public CompletionStage<Void> watch(String channel, Runnable watcher) {
    watchers.put(channel, watcher);
    return CompletableFuture.allOf(
        node.subscribe(channel), node.setUnshardedSubscription(channel, true));
  }

  /** Ends a {@link #watch}, unless another callback has replaced it. */
  public void unwatch(String channel, Runnable watcher) {
    if (watchers.remove(channel, watcher)) {
      node.unsubscribe(channel);
      var unused = node.setUnshardedSubscription(channel, false);
    }
  }

  /** Listens to a channel from the completion on. */
  public CompletionStage<Void> subscribe(String channel) {
    subscribedChannels.add(channel);
    return sendSubscribe(channel);
  }

  /**
   * Like {@link #subscribe}, but also succeeds if the server refuses for lack of memory. The link
   * then retries, and runs the callback on a network thread once messages can arrive.
   */
  public CompletionStage<Void> subscribeOrDefer(String channel, Runnable onSubscribedLate) {
    return subscribe(channel)
        .exceptionallyCompose(
            error -> {
              if (!RedisErrors.isOutOfMemory(error)) {
                return CompletableFuture.failedFuture(error);
              }
              deferred.add(channel, onSubscribedLate);
              if (!subscribedChannels.contains(channel)) {
                deferred.remove(channel);
              }
              return CompletableFuture.completedFuture(null);
            });
  }

  /** Whether messages may be missed because of {@link #subscribeOrDefer}. */
  public boolean hasDeferredSubscriptions() {
    return !deferred.isEmpty();
  }

  /** Retries a deferred subscription, and undoes it if it was cancelled meanwhile. */
  CompletionStage<Void> resubscribe(String channel) {
    return sendSubscribe(channel)
        .thenRun(
            () -> {
              if (!subscribedChannels.contains(channel)) {
                node.unsubscribe(channel);
              }
            });
  }

  private CompletionStage<Void> sendSubscribe(String channel) {
    return node.subscribe(channel)
        .whenComplete(
            (subscribed, error) -> {
              if (error != null) {
                failIfMoved(error);
              }
            });
  }

  /** Listens to a channel no more. A failure ends the wire and needs no other answer. */
  public void unsubscribe(String channel) {
    subscribedChannels.remove(channel);
    deferred.remove(channel);
    node.unsubscribe(channel);
  }

  /** A message came over the wire; what is meant for others is left to them. */
  void onMessage(String channel, String message) {
    if (subscribedChannels.contains(channel)) {
      listener.onMessage(channel, message);
    }
    Runnable watcher = watchers.get(channel);
    if (watcher != null) {
      watcher.run();
    }
  }

  /** The server has ended a subscription, unless we have. */
  void onUnsubscribed(String channel) {
    if (subscribedChannels.contains(channel)) {
      fail(new ConnectionDownException(node.server() + " no longer serves the shard"));
    }
  }

  /** Sees that messages can still come. The link goes down if not. */
  public void checkMessageChannel() {
    var unused = node.checkMessageChannel();
  }

  /** Completes when the messages published before the last reply have arrived, or are lost. */
  public CompletionStage<Void> awaitMessages() {
    return node.checkMessageChannel().exceptionally(ignored -> "").thenAccept(reply -> {});
  }

  // ---- the end -----------------------------------------------------------------------------

  /** Takes the link down, and nothing else if its wire has other links. */
  public void fail(Throwable cause) {
    if (failure.compareAndSet(null, cause)) {
      if (node.detach(this, cause)) {
        subscribedChannels.forEach(node::unsubscribe);
      }
      redirectNodes.forEach(targetNode -> targetNode.detach(this, cause));
      listener.onDown(this);
      watchers.values().forEach(Runnable::run);
    }
  }

  /** The server does not answer: takes the wire down, and with it this link and all others. */
  public void failNodeConnections(Throwable cause) {
    node.fail(cause);
    redirectNodes.forEach(targetNode -> targetNode.fail(cause));
  }

  /** The number of replies on its connection so far. While it grows, the server is alive. */
  public long replyCount() {
    return node.replyCount();
  }

  @Override
  public String toString() {
    return "link " + epoch + " to " + node.server();
  }
}
