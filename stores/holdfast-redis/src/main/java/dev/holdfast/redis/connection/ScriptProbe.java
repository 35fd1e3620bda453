package dev.holdfast.redis.connection;

import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;

/**
 * Finds out early whether a server forbids commands that the scripts of the native layout call. A
 * probe that cannot run proves nothing and is ignored. Runs on network threads.
 */
final class ScriptProbe {

  private static final Logger LOGGER = System.getLogger(ScriptProbe.class.getName());

  /** Runs the command in its arguments; returns the error, or an empty string. */
  static final String SCRIPT =
      "local reply = redis.pcall(unpack(ARGV)) return type(reply) == 'table' and reply.err or ''";

  private ScriptProbe() {}

  /** Fails if TIME is forbidden: no session can be opened without it. */
  static CompletionStage<Void> requireTime(Wire wire, String key, RedisErrors errors) {
    return ifForbidden(
        wire,
        key,
        List.of("TIME"),
        error -> {
          throw errors
              .at(wire.server())
              .refused(
                  "it forbids TIME in scripts ("
                      + error
                      + "), and sessions expire by that clock"
                      + RedisErrors.RIGHTS
                      + ", or see docs/operating/redis-managed.md",
                  "",
                  null);
        });
  }

  /**
   * Logs what would otherwise show only under contention. Not done for clients without a session,
   * because read-only users lack these permissions by design.
   */
  static void checkMessaging(Wire wire, String sessionChannel) {
    // Same slot and ACL pattern as the session's channel, but without a subscriber.
    String channel = sessionChannel + ":probe";
    boolean sharded = wire.isSharded();
    warnIfForbidden(
        wire,
        channel,
        List.of(sharded ? "SPUBLISH" : "PUBLISH", channel, ""),
        "waiters learn of a grant only by polling, up to a third of the session TTL late");
    warnIfForbidden(
        wire,
        channel,
        List.of("PUBSUB", sharded ? "SHARDNUMSUB" : "NUMSUB", channel),
        "a disconnected waiter can delay a lock until its session expires");
  }

  private static void warnIfForbidden(Wire wire, String key, List<String> command, String effect) {
    var unused =
        ifForbidden(
            wire,
            key,
            command,
            error ->
                LOGGER.log(
                    Level.WARNING,
                    "Redis at {0} forbids {1} in scripts ({2}): {3}{4}",
                    wire.server(),
                    command.get(0),
                    error,
                    effect,
                    RedisErrors.RIGHTS));
  }

  private static CompletionStage<Void> ifForbidden(
      Wire wire, String key, List<String> command, Consumer<String> onError) {
    return wire.evaluate(SCRIPT, key, command)
        .exceptionally(failure -> "")
        .thenAccept(
            error -> {
              if (!error.isEmpty() && !RedisErrors.isTemporary(error)) {
                onError.accept(error);
              }
            });
  }
}
