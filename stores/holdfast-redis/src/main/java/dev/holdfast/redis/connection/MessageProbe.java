package dev.holdfast.redis.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreCheck;
import io.lettuce.core.ScriptOutputType;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * Publishes from a script, as a release does, and waits for the message. Runs on network threads
 * and the timer.
 */
final class MessageProbe implements Link.Listener, Link.Redirects {

  private final Wire wire;
  private final String channel;
  private final RedisOptions options;
  private final StoreCheck check;

  /** Empty if the message arrived. */
  private final CompletableFuture<String> error = new CompletableFuture<>();

  MessageProbe(Wire wire, String channel, RedisOptions options) {
    this.wire = wire;
    this.channel = channel;
    this.options = options;
    this.check = new StoreCheck("notifications", wire.server().toString());
  }

  CompletionStage<StoreFinding> run(Scheduler scheduler) {
    Link link = Link.over(wire, 0, this, this);
    if (link == null) {
      return CompletableFuture.failedFuture(new LinkDownException("the connection was closed"));
    }
    Scheduler.Timer limit =
        scheduler.schedule(
            () -> error.complete("a published message did not arrive"),
            2 * options.timeout().toNanos());
    link.subscribe(channel)
        .thenCompose(subscribed -> inScript(wire.isSharded() ? "SPUBLISH" : "PUBLISH", channel, ""))
        .exceptionally(
            failure -> RedisErrors.serverError(failure).orElse("the connection was closed"))
        .thenAccept(
            refusal -> {
              if (!refusal.isEmpty()) {
                error.complete(refusal);
              }
            });
    return error.thenCompose(
        text -> {
          limit.cancel();
          link.fail(new LinkDownException("the probe has ended"));
          return text.isEmpty()
              ? countSubscribers()
              : CompletableFuture.completedFuture(undelivered(text));
        });
  }

  private StoreFinding undelivered(String why) {
    return check.problem(
        Status.FAILED,
        why,
        "Waiters are not notified of releases, and acquire late or not at all.",
        why.startsWith("OOM")
            ? "Free memory, or raise maxmemory."
            : "Allow the user to subscribe and publish on channels such as " + channel + ".");
  }

  private CompletionStage<StoreFinding> countSubscribers() {
    StoreFinding delivered = check.ok("a message published by a script arrived");
    if (options.topology() == RedisOptions.Topology.INDEPENDENT) {
      return CompletableFuture.completedFuture(delivered);
    }
    String subcommand = wire.isSharded() ? "SHARDNUMSUB" : "NUMSUB";
    return inScript("PUBSUB", subcommand, channel)
        .thenApply(
            refusal ->
                refusal.isEmpty()
                    ? delivered
                    : check.problem(
                        Status.WARNING,
                        refusal,
                        "A disconnected waiter can delay a lock until its session expires.",
                        "Allow the user to run PUBSUB " + subcommand + "."));
  }

  private CompletionStage<String> inScript(String... command) {
    // Only sharded channels need a key for their slot; an ACL may forbid that key elsewhere.
    String[] keys = wire.isSharded() ? new String[] {channel} : new String[0];
    return wire.<String>call(
            commands -> commands.eval(ScriptProbe.SCRIPT, ScriptOutputType.VALUE, keys, command))
        .thenApply(refusal -> refusal.isEmpty() ? "" : command[0] + " in a script: " + refusal);
  }

  @Override
  public void onMessage(String from, String message) {
    error.complete("");
  }

  @Override
  public void onDown(Link link) {
    error.complete("the connection was closed");
  }

  @Override
  public void moved(Endpoint server) {
    error.complete("the shard moved to " + server + " during the check");
  }

  @Override
  public CompletionStage<Wire> join(Endpoint server, Link link) {
    return CompletableFuture.failedFuture(new LinkDownException("the probe follows no redirect"));
  }
}
