package dev.holdfast.redis.replication;

import dev.holdfast.redis.driver.DriverSocket;
import dev.holdfast.redis.driver.ScriptCall;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.script.Script;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.StoreContext;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.RedisCommandExecutionException;
import io.lettuce.core.RedisConnectionStateListener;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.api.async.RedisAsyncCommands;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * A connection that is dedicated to Redis's {@code WAIT} command, which blocks until replicas have
 * the connection's last write. A dummy write, the marker, therefore precedes each {@code WAIT}. The
 * connection never reconnects.
 */
public final class ReplicaWaitConnection {

  /**
   * The key to write before {@code WAIT}.
   *
   * @param asking whether to send {@code ASKING} first, because the key has moved to this server
   *     during an unfinished slot migration
   */
  public record Marker(String key, boolean asking) {}

  private final StatefulRedisConnection<String, String> connection;
  private final RedisAsyncCommands<String, String> commands;
  private final DriverSocket socket;
  private final boolean shardedPubSub;
  private final Consumer<Throwable> onServerChanged;

  // Written once, before the connection is published.
  private volatile String replicationId = "";

  /**
   * Wraps a newly opened connection.
   *
   * @param replyTimeout how long a reply may take, including the time in {@code WAIT}
   * @param shardedPubSub whether the server has loaded the script variants for sharded pub/sub
   * @param onServerChanged called when the writes of other connections may have been lost
   */
  public ReplicaWaitConnection(
      StatefulRedisConnection<String, String> connection,
      StoreContext context,
      Duration replyTimeout,
      boolean shardedPubSub,
      Consumer<Throwable> onServerChanged) {
    this.connection = connection;
    this.commands = connection.async();
    this.socket = new DriverSocket(connection, context, replyTimeout, this::fail);
    this.shardedPubSub = shardedPubSub;
    this.onServerChanged = onServerChanged;
    connection.addListener(
        new RedisConnectionStateListener() {
          @Override
          public void onRedisDisconnected(RedisChannelHandler<?, ?> handler) {
            fail(new ConnectionDownException("the WAIT connection was closed"));
          }
        });
    if (!connection.isOpen()) {
      fail(new ConnectionDownException("the WAIT connection was closed"));
    }
  }

  /** Verifies that this connection leads to the server process that the locks are written to. */
  public CompletionStage<ReplicaWaitConnection> verifyIdentity(String serverIdentity) {
    return socket
        .send(() -> commands.info())
        .thenApply(info -> {
          ServerInfo server = ServerInfo.parse(info);
          if (!server.identity().equals(serverIdentity)) {
            throw serverChanged();
          }
          replicationId = server.replicationId();
          return this;
        });
  }

  private ConnectionDownException serverChanged() {
    ConnectionDownException cause =
        new ConnectionDownException("the server's run id or replication id changed");
    onServerChanged.accept(cause);
    return cause;
  }

  /**
   * Performs the marker write. Replication is ordered, so a replica that has this write also has
   * every earlier write.
   */
  CompletableFuture<Boolean> writeMarker(Marker marker) {
    return SessionScripts.writeReplicationMarker(new MarkerRunner(marker.asking()), marker.key())
        .toCompletableFuture();
  }

  /**
   * Queries the server's replication state.
   *
   * @return a future that fails if the server is no longer a primary, or has another data set
   */
  CompletableFuture<ServerInfo> replicationInfo() {
    return socket
        .send(() -> commands.info("replication"))
        .thenApply(info -> {
          ServerInfo server = ServerInfo.parse(info);
          if (server.replica() || !server.replicationId().equals(replicationId)) {
            throw serverChanged();
          }
          return server;
        });
  }

  /** Sends {@code WAIT}; completes with the number of replicas that have the marker. */
  CompletableFuture<Long> waitForReplicas(int replicas, long millis) {
    return socket.send(() -> commands.waitForReplication(replicas, millis));
  }

  boolean isDown() {
    return socket.isDown();
  }

  /** Closes the connection. Only the first call has an effect. */
  public void fail(Throwable cause) {
    CompletableFuture<Void> _ = socket.close(cause);
  }

  private final class MarkerRunner implements ScriptRunner {

    private final boolean asking;

    private MarkerRunner(boolean asking) {
      this.asking = asking;
    }

    @Override
    public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
      ScriptCall<String> call = ScriptCall.returningString(script, keys, arguments);
      CompletableFuture<String> reply = new CompletableFuture<>();
      DriverSocket.ReplyHandler<String> handler =
          (value, failure) -> {
            if (failure instanceof RedisCommandExecutionException) {
              reply.completeExceptionally(call.toException(failure));
            } else {
              DriverSocket.ReplyHandler.completing(reply).accept(value, failure);
            }
          };
      socket.send(
          handler,
          () ->
              asking
                  ? call.sendAskingByDigest(connection, shardedPubSub)
                  : call.sendByDigest(connection, shardedPubSub),
          () ->
              asking
                  ? call.sendAskingByText(connection, shardedPubSub)
                  : call.sendByText(connection, shardedPubSub));
      return reply;
    }

    @Override
    public CompletionStage<List<String>> runForList(
        Script script, String[] keys, String... arguments) {
      throw new UnsupportedOperationException("The WAIT connection only runs mark-write");
    }
  }
}
