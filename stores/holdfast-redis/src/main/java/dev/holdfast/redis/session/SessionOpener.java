package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.ScriptRunner;
import dev.holdfast.redis.script.SessionScripts;
import dev.holdfast.redis.script.SessionScripts.ShardState;
import java.time.Duration;
import java.util.concurrent.CompletionStage;

/** Opens a session in the store under a new id. This works even when Redis is out of memory. */
public final class SessionOpener {

  /** In place of an id: only begins a grace period, if one is due. */
  public static final String NO_SESSION = "";

  private SessionOpener() {}

  /**
   * Completes once the session is open. After a failure the session may exist anyway, so the id
   * must not be reused.
   */
  public static CompletionStage<ShardState> open(
      ShardContext shard, ShardConnection connection, String id, Duration ttl) {
    return open(shard, connection, connection, id, ttl, /* predecessor= */ "");
  }

  /**
   * Opens the session through one of the connection's runners.
   *
   * @param predecessor the session that it replaces after a restart or failover
   */
  public static CompletionStage<ShardState> open(
      ShardContext shard,
      ShardConnection connection,
      ScriptRunner runner,
      String id,
      Duration ttl,
      String predecessor) {
    long sentNanos = shard.storeContext.time().nanos();
    return shard
        .crashDetector
        .checkFor(connection, ttl, predecessor)
        .thenCompose(check ->
            SessionScripts.open(
                runner,
                shard.keys,
                connection.sessionIdentity(id),
                shard.highestSequence(),
                ttl.toMillis(),
                shard.clientDescription(),
                check))
        .thenApply(reply -> {
          if (reply instanceof SessionScripts.Opened opened) {
            shard.clockStepDetector.observe(
                connection, opened.serverMillis(), sentNanos, shard.storeContext.time().nanos());
            onOpened(shard, connection, id, opened);
            return opened.state();
          } else if (reply instanceof SessionScripts.OtherLayout other) {
            throw shard.errors.layoutMismatch(
                shard.keys.layout(), other.version(), ShardKeys.LAYOUT_VERSION);
          } else {
            throw new IllegalStateException("The session id " + id + " is already in use");
          }
        });
  }

  private static void onOpened(
      ShardContext shard, ShardConnection connection, String id, SessionScripts.Opened opened) {
    ShardState state = opened.state();
    boolean ordinary = state == ShardState.OPENED || state == ShardState.SWEEP;
    // The reply FIRST does not say whether a sweep is due.
    if (state == ShardState.SWEEP || (state == ShardState.FIRST && !id.equals(NO_SESSION))) {
      shard.sweeper.start(connection);
    } else if (!ordinary && state != ShardState.FIRST) {
      shard.grace.awaitEnd(connection);
    }
    if (!id.equals(NO_SESSION)) {
      shard.crashDetector.onLongerTtl(opened.longerTtl(), shard.grace.isPaused());
      if (!ordinary) {
        shard.shared.beginPauses().run();
      }
    }
  }
}
