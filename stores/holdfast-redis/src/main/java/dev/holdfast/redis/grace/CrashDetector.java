package dev.holdfast.redis.grace;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.redis.script.SessionScripts.CrashCheck;
import dev.holdfast.redis.server.ServerInfo;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a shard's client may begin a grace period and reclaim its leases. With {@code
 * longestTtl} it always may. Otherwise it must have witnessed a restart: only then can it rule out
 * that another server granted locks in between.
 *
 * <p>Thread-safe: the state is one immutable record in an atomic reference.
 */
public final class CrashDetector {

  /** Covers the rounding of the server's uptime, and a client that notices a disconnect late. */
  private static final long START_TOLERANCE_NANOS = Duration.ofSeconds(2).toNanos();

  private final RedisOptions options;
  private final TimeSource time;
  private final AtomicReference<Seen> seen = new AtomicReference<>(new Seen(0, "", "", 0));

  // Written by the thread that ends a connection, before the next attempt is scheduled.
  private volatile long disconnectedNanos;

  /**
   * The last two server processes that the shard was connected to.
   *
   * @param epoch that of the latest connection
   * @param leftNanos when the last connection to the previous process ended
   */
  private record Seen(long epoch, String runId, String previousRunId, long leftNanos) {}

  public CrashDetector(RedisOptions options, TimeSource time) {
    this.options = options;
    this.time = time;
  }

  /** Records a connection. Idempotent. */
  public void observe(ShardConnection connection) {
    seen.updateAndGet(last -> {
      if (connection.epoch() <= last.epoch()) {
        return last;
      }
      return connection.runId().equals(last.runId())
          ? new Seen(connection.epoch(), last.runId(), last.previousRunId(), last.leftNanos())
          : new Seen(connection.epoch(), connection.runId(), last.runId(), disconnectedNanos);
    });
  }

  public void onDisconnected() {
    disconnectedNanos = time.nanos();
  }

  /** Returns the arguments with which opening a session can begin a grace period, if it may. */
  public CompletionStage<Optional<CrashCheck>> checkFor(
      ShardConnection connection, Duration ttl, String predecessor) {
    return mayReclaim(connection, ttl, /* confirmedBy= */ null)
        ? currentInfo(connection)
            .thenApply(server ->
                Optional.of(
                    new CrashCheck(
                        server.startMillis(),
                        server.identity(),
                        server.wasPromoted(),
                        server.followedStream(),
                        predecessor,
                        options.longestTtl())))
        : CompletableFuture.completedFuture(Optional.empty());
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
   * Whether a session's leases may be reclaimed on this connection.
   *
   * @param confirmedBy the identity of the server that last confirmed the session; null for none
   */
  public boolean mayReclaim(
      ShardConnection connection, Duration ttl, @Nullable String confirmedBy) {
    return switch (options.reclaim()) {
      case OFF -> false;
      case GUARANTEED -> true;
      case BEST_EFFORT -> {
        observe(connection);
        Seen last = Objects.requireNonNull(seen.get());
        yield witnessedRestart(last, connection, ttl)
            && (confirmedBy == null || confirmedBy.startsWith(last.previousRunId() + " "));
      }
    };
  }

  private boolean witnessedRestart(Seen last, ShardConnection connection, Duration ttl) {
    return !last.previousRunId().isEmpty()
        && last.runId().equals(connection.runId())
        && connection.node().serverInfo().reportsHistory()
        && time.nanos() - last.leftNanos() < ttl.toNanos()
        && last.leftNanos() - connection.serverStartNanos() < START_TOLERANCE_NANOS;
  }
}
