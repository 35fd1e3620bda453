package dev.holdfast.redis.doctor;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.connection.NodeConnection;
import dev.holdfast.redis.connection.ScriptPermissionProbe;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreCheck;
import io.lettuce.core.ScriptOutputType;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Checks that pub/sub notifications work: publishes from a script, as a release does, and waits for
 * the message. Runs on network threads and the timer thread.
 */
final class MessageProbe implements ShardConnection.Listener, ShardConnection.RedirectHandler {

  private final NodeConnection node;
  private final String channel;
  private final RedisOptions options;
  private final StoreCheck check;

  /** Completes with the error message, or with an empty string if the published message arrived. */
  private final CompletableFuture<String> deliveryError = new CompletableFuture<>();

  MessageProbe(NodeConnection node, String channel, RedisOptions options) {
    this.node = node;
    this.channel = channel;
    this.options = options;
    this.check = new StoreCheck("notifications", node.server().toString());
  }

  CompletionStage<StoreFinding> run(Scheduler scheduler) {
    ShardConnection connection = ShardConnection.attach(node, /* epoch= */ 0, this, this);
    if (connection == null) {
      return CompletableFuture.failedFuture(
          new ConnectionDownException("the connection was closed"));
    }
    Scheduler.Timer timeoutTimer =
        scheduler.schedule(
            () -> deliveryError.complete("a published message did not arrive"),
            2 * options.timeout().toNanos());
    connection
        .subscriptions()
        .subscribe(channel)
        .thenCompose(subscribed ->
            runInScript(node.usesShardedPubSub() ? "SPUBLISH" : "PUBLISH", channel, ""))
        .exceptionally(
            failure -> RedisErrors.serverError(failure).orElse("the connection was closed"))
        .thenAccept(errorReply -> {
          if (!errorReply.isEmpty()) {
            deliveryError.complete(errorReply);
          }
        });
    return deliveryError.thenCompose(text -> {
      timeoutTimer.cancel();
      connection.fail(new ConnectionDownException("the probe has ended"));
      return text.isEmpty()
          ? countSubscribers()
          : CompletableFuture.completedFuture(undeliveredFinding(text));
    });
  }

  private StoreFinding undeliveredFinding(String reason) {
    return check.problem(
        Status.FAILED,
        reason,
        "Waiters are not notified of releases, and acquire late or not at all.",
        reason.startsWith("OOM")
            ? "Free memory, or raise maxmemory."
            : "Allow the user to subscribe and publish on channels such as " + channel + ".");
  }

  private CompletionStage<StoreFinding> countSubscribers() {
    StoreFinding delivered = check.ok("a message published by a script arrived");
    if (options.topology() == RedisOptions.Topology.INDEPENDENT) {
      return CompletableFuture.completedFuture(delivered);
    }
    String subcommand = node.usesShardedPubSub() ? "SHARDNUMSUB" : "NUMSUB";
    return runInScript("PUBSUB", subcommand, channel)
        .thenApply(errorReply ->
            errorReply.isEmpty()
                ? delivered
                : check.problem(
                    Status.WARNING,
                    errorReply,
                    "A disconnected waiter can delay a lock until its session expires.",
                    "Allow the user to run PUBSUB " + subcommand + "."));
  }

  private CompletionStage<String> runInScript(String... command) {
    // Only sharded pub/sub needs a key, to select the slot. Otherwise none is passed, because an
    // ACL may forbid it.
    String[] keys = node.usesShardedPubSub() ? new String[] {channel} : new String[0];
    return node.<String>call(commands ->
            commands.eval(ScriptPermissionProbe.SCRIPT, ScriptOutputType.VALUE, keys, command))
        .thenApply(
            errorReply -> errorReply.isEmpty() ? "" : command[0] + " in a script: " + errorReply);
  }

  @Override
  public void onMessage(String sourceChannel, String message) {
    deliveryError.complete("");
  }

  @Override
  public void onDisconnected(ShardConnection connection) {
    deliveryError.complete("the connection was closed");
  }

  @Override
  public void onMoved(Endpoint server) {
    deliveryError.complete("the shard moved to " + server + " during the check");
  }

  @Override
  public CompletionStage<NodeConnection> attachToNode(Endpoint server, ShardConnection connection) {
    return CompletableFuture.failedFuture(
        new ConnectionDownException("the probe follows no redirect"));
  }
}
