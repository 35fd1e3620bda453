package dev.holdfast.redis.grace;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.script.SessionScripts.CrashCheck;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;

/**
 * Remembers what a shard's server forgets with its data: that there was an earlier server, and how
 * long its sessions lived. {@code open-session} plans the grace period with that.
 *
 * <p>Thread-safe: the mutable fields are atomic or volatile.
 */
public final class CrashDetector {

  /** Covers the rounding of the server's uptime, and a client that notices a disconnect late. */
  private static final long START_TOLERANCE_NANOS = Duration.ofSeconds(2).toNanos();

  private final String commonChannel;
  private final RedisOptions options;
  private final TimeSource time;
  private final AtomicReference<Seen> seen = new AtomicReference<>(new Seen(0, "", false, 0));
  private final AtomicReference<Duration> longerTtl = new AtomicReference<>(Duration.ZERO);

  // Written by the thread that ends a connection, before the next attempt is scheduled.
  private volatile long disconnectedNanos;

  // Written by the thread that attaches a session.
  private volatile long epochWithSession;

  /**
   * The server process that the shard is connected to.
   *
   * @param epoch that of the latest connection
   * @param knewEarlier whether the shard was connected to another process before
   * @param leftNanos when the last connection to that one ended
   */
  private record Seen(long epoch, String process, boolean knewEarlier, long leftNanos) {}

  public CrashDetector(String commonChannel, RedisOptions options, TimeSource time) {
    this.commonChannel = commonChannel;
    this.options = options;
    this.time = time;
  }

  /** Records a connection. Idempotent. */
  public void observe(ShardConnection connection) {
    // Without ids, every connection has its own identity.
    String process =
        connection.reportsIdentity() ? connection.runId() : connection.serverIdentity();
    seen.updateAndGet(last -> {
      if (connection.epoch() <= last.epoch()) {
        return last;
      }
      return process.equals(last.process())
          ? new Seen(connection.epoch(), process, last.knewEarlier(), last.leftNanos())
          : new Seen(connection.epoch(), process, !last.process().isEmpty(), disconnectedNanos);
    });
  }

  /** A later recovery on this connection can only follow a flush. */
  public void onSessionAttached(ShardConnection connection) {
    epochWithSession = connection.epoch();
  }

  public void onDisconnected() {
    disconnectedNanos = time.nanos();
  }

  /**
   * Records the longest TTL of the other sessions.
   *
   * @param paused whether a grace period is running, so that the server may lack that session
   */
  public void onLongerTtl(Duration ttl, boolean paused) {
    longerTtl.updateAndGet(last -> paused && last.compareTo(ttl) > 0 ? last : ttl);
  }

  /** Returns the arguments with which opening a session can begin a grace period, if it may. */
  public CompletionStage<Optional<CrashCheck>> checkFor(
      ShardConnection connection, Duration ttl, String predecessor) {
    if (!options.reclaims()) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    Seen last = seenAt(connection);
    boolean inUse = connection.epoch() == epochWithSession;
    return currentInfo(connection)
        .thenApply(server ->
            Optional.of(
                new CrashCheck(
                    server.reportsStart() ? Optional.of(server.startMillis()) : Optional.empty(),
                    server.reportsIdentity() ? server.identity() : " ",
                    server.wasPromoted(),
                    server.followedStream(),
                    predecessor,
                    Collections.max(
                        List.of(
                            options.longestTtl(), ttl, Objects.requireNonNull(longerTtl.get()))),
                    // The connection's first session has already reported the previous server.
                    last.knewEarlier() && !inUse
                        ? Optional.of(Duration.ofNanos(time.nanos() - last.leftNanos()))
                        : Optional.empty(),
                    options.isLocal(connection.node().isLoopback()),
                    commonChannel)));
  }

  private Seen seenAt(ShardConnection connection) {
    observe(connection);
    return Objects.requireNonNull(seen.get());
  }

  /** A client can be back before the replicas. The roster needs the id that they then follow. */
  private CompletionStage<ServerInfo> currentInfo(ShardConnection connection) {
    ServerInfo atConnect = connection.node().serverInfo();
    // The change of id would also erase the trace of a promotion.
    return atConnect.hasBacklog()
            || atConnect.wasPromoted()
            || options.topology() == Topology.SINGLE
        ? CompletableFuture.completedFuture(atConnect)
        : connection.node().info().thenApply(ServerInfo::parse);
  }

  /**
   * Whether the server that this one replaces may still be running. It is not after a restart or a
   * flush.
   */
  public boolean oldPrimaryMayRun(ShardConnection connection) {
    if (!options.reclaims()
        || !connection.reportsIdentity()
        || connection.epoch() == epochWithSession) {
      return false;
    }
    Seen last = seenAt(connection);
    return connection.node().serverInfo().wasPromoted()
        || (last.knewEarlier()
            && last.leftNanos() - connection.serverStartNanos() >= START_TOLERANCE_NANOS);
  }
}
