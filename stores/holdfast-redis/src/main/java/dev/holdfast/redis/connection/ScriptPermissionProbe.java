package dev.holdfast.redis.connection;

import dev.holdfast.redis.error.RedisErrors;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Detects early whether a server's ACL forbids commands that Holdfast's session and queue scripts
 * call. A probe that cannot run proves nothing and is ignored. Runs on network threads.
 */
public final class ScriptPermissionProbe {

  private static final Logger LOGGER = System.getLogger(ScriptPermissionProbe.class.getName());

  /** Runs the command in its arguments; returns the error, or an empty string. */
  public static final String SCRIPT =
      "local reply = redis.pcall(unpack(ARGV)) return type(reply) == 'table' and reply.err or ''";

  private ScriptPermissionProbe() {}

  /** Fails if TIME is forbidden, because sessions expire by the server's clock. */
  static CompletionStage<Void> requireTimePermission(
      NodeConnection node, String key, RedisErrors errors) {
    return ifForbidden(
        node,
        key,
        List.of("TIME"),
        error -> {
          throw errors
              .forServer(node.server())
              .refused(
                  "it forbids TIME in scripts ("
                      + error
                      + "), and sessions expire by that clock"
                      + RedisErrors.PERMISSIONS_ADVICE
                      + ", or see docs/stores/managed-redis.md",
                  "",
                  null);
        });
  }

  /**
   * Warns about missing pub/sub permissions, which would otherwise be noticed only under
   * contention. Called on the first subscription, so it never runs for read-only users, who open no
   * session and lack these permissions by design.
   */
  static void checkPubSubPermissions(NodeConnection node, String sessionChannel) {
    // Same slot and ACL pattern as the session's channel, but without a subscriber.
    String channel = sessionChannel + ":probe";
    boolean sharded = node.usesShardedPubSub();
    warnIfForbidden(
        node,
        channel,
        List.of(sharded ? "SPUBLISH" : "PUBLISH", channel, ""),
        "waiters learn of a grant only by polling, up to a third of the session TTL late");
    warnIfForbidden(
        node,
        channel,
        List.of("PUBSUB", sharded ? "SHARDNUMSUB" : "NUMSUB", channel),
        "a disconnected waiter can delay a lock until its session expires");
  }

  private static void warnIfForbidden(
      NodeConnection node, String key, List<String> command, String effect) {
    var _ =
        ifForbidden(
            node,
            key,
            command,
            error ->
                LOGGER.log(
                    Level.WARNING,
                    "Redis at {0} forbids {1} in scripts ({2}): {3}{4}",
                    node.server(),
                    command.get(0),
                    error,
                    effect,
                    RedisErrors.PERMISSIONS_ADVICE));
  }

  private static CompletionStage<Void> ifForbidden(
      NodeConnection node, String key, List<String> command, Consumer<String> onError) {
    return node.evaluate(SCRIPT, key, command)
        .exceptionally(failure -> "")
        .thenAccept(error -> {
          if (!error.isEmpty() && !RedisErrors.isTemporary(error)) {
            onError.accept(error);
          }
        });
  }
}
