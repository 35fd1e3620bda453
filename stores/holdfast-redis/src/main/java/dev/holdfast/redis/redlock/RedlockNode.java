package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.connection.ShardReconnector;
import dev.holdfast.redis.script.PlainLockScripts.ReleaseReply;
import dev.holdfast.spi.DurationText;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.ReplacesConnections.Replacement;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One Redis server: its connection, its right to vote, and the releases to retry after it
 * reconnects. Thread-safe.
 *
 * <p>A restarted server may have lost the locks that it granted. It is therefore quarantined: it
 * has no vote until it has been up for longer than any lock can last.
 */
final class RedlockNode implements ShardReconnector.Listener {

  /**
   * Added to the quarantine, because Redis computes its uptime from times rounded to seconds and so
   * may overstate it.
   */
  private static final Duration UPTIME_ROUNDING = Duration.ofSeconds(1);

  /** Bounds memory during a long outage. A key that is never released expires. */
  private static final int DEFERRED_RELEASES_MAX = 10_000;

  private static final int RETRIES_IN_FLIGHT_MAX = 32;

  /**
   * Operations finish once a quorum replies, so without this limit the commands for a slower node
   * would pile up.
   */
  private static final int BACKLOG_MAX = 2048;

  /** Higher than {@code BACKLOG_MAX}, so that acquisitions cannot crowd out extensions. */
  private static final int EXTENSION_BACKLOG_MAX = 2 * BACKLOG_MAX;

  /** A server process, with an upper bound on its start time. */
  private record ServerProcess(String identity, String runId, long startedNanos) {}

  /**
   * A command that deletes a lock's key if it has one lease's value. Idempotent; may be sent by any
   * thread.
   */
  interface ReleaseCommand {
    CompletionStage<ReleaseReply> send(ShardConnection connection);
  }

  private final int index;
  private final String name;
  private final RedlockContext redlock;
  private final ReleaseSubscriptions subscriptions;
  private final AtomicInteger backlog = new AtomicInteger();
  private final CallLimiter releaseRetries = new CallLimiter(RETRIES_IN_FLIGHT_MAX);

  /** Releases to retry after a reconnect, by lease value. Their keys may still be set. */
  private final Map<String, ReleaseCommand> deferredReleases = new ConcurrentHashMap<>();

  /** Releases that await their reply. */
  private final Set<CompletionStage<ReleaseReply>> releasesInFlight = ConcurrentHashMap.newKeySet();

  // Written once before anything is connected.
  private volatile @Nullable ShardReconnector reconnector;
  // Written by the connection callback, which runs for one connection at a time.
  private volatile @Nullable ServerProcess server;
  private volatile long lastReplyNanos;

  RedlockNode(int index, String name, RedlockContext redlock) {
    this.index = index;
    this.name = name;
    this.redlock = redlock;
    this.subscriptions = new ReleaseSubscriptions(redlock, this);
  }

  void setReconnector(ShardReconnector current) {
    reconnector = current;
  }

  int index() {
    return index;
  }

  String name() {
    return name;
  }

  private ShardReconnector reconnector() {
    ShardReconnector current = reconnector;
    if (current == null) {
      throw new IllegalStateException("Node " + name + " was not added to the connection manager");
    }
    return current;
  }

  CompletionStage<Void> connect() {
    return reconnector().connect();
  }

  /**
   * The current connection.
   *
   * @throws HoldfastException with the reason, if there is none
   */
  ShardConnection connection() {
    return reconnector().connection();
  }

  /**
   * Returns the current connection unless the node is too far behind. For operations that can reach
   * a quorum without this node.
   *
   * @throws HoldfastException if there is no connection, or if the node's backlog is full
   */
  ShardConnection connectionWithCapacity() {
    return connectionIfBacklogBelow(BACKLOG_MAX);
  }

  /** As {@link #connectionWithCapacity}, with the limit for extensions. */
  ShardConnection connectionForExtension() {
    return connectionIfBacklogBelow(EXTENSION_BACKLOG_MAX);
  }

  private ShardConnection connectionIfBacklogBelow(int limit) {
    if (backlog.get() >= limit) {
      throw redlock.unavailable(name + " is too slow: " + limit + " commands await its reply");
    }
    return connection();
  }

  /** Counts a sent command towards the backlog until its reply arrives. */
  <T> CompletionStage<T> track(CompletionStage<T> reply) {
    backlog.incrementAndGet();
    return reply.whenComplete((value, failure) -> {
      backlog.decrementAndGet();
      if (failure == null) {
        lastReplyNanos = redlock.now();
      }
    });
  }

  /**
   * Whether the node has replied to any command within the node timeout, in which case its pending
   * commands are merely queued.
   */
  boolean isResponsive() {
    return redlock.now() - lastReplyNanos < redlock.options().nodeTimeout().toNanos();
  }

  boolean isConnected() {
    return reconnector().isConnected();
  }

  /**
   * Also counts a connection that will be replaced unless it replies. Calls fail after the node
   * timeout, long before a silent connection is closed.
   */
  Replacement replacement() {
    return isConnected() && backlog.get() > 0 && !isResponsive()
        ? Replacement.IN_PROGRESS
        : reconnector().replacement();
  }

  ReleaseSubscriptions subscriptions() {
    return subscriptions;
  }

  /** Identifies the server process; empty before the first connection. */
  String runId() {
    ServerProcess current = server;
    return current == null ? "" : current.runId();
  }

  /** Whether replies on this connection count towards a quorum. */
  boolean hasVote(ShardConnection connection) {
    return quarantineNanos(connection) <= 0;
  }

  /** Explains why the node has no vote. */
  String noVoteReason(ShardConnection connection) {
    if (redlock.isDuplicate(this)) {
      return name + " is the same server as another node, and has no vote";
    }
    return "%s %s restarted less than longestTtl=%s ago and may have forgotten locks; it has no vote for %s more"
        .formatted(
            name,
            connection.reportsIdentity() ? "was" : "may have been",
            DurationText.of(redlock.options().longestTtl()),
            DurationText.of(Duration.ofNanos(quarantineNanos(connection))));
  }

  private long quarantineNanos(ShardConnection connection) {
    ServerProcess current = server;
    if (current == null
        || !current.identity().equals(connection.serverIdentity())
        || redlock.isDuplicate(this)) {
      return Long.MAX_VALUE;
    }
    if (redlock.options().longestTtl().isZero()) {
      return 0;
    }
    Duration requiredUptime = redlock.options().longestTtl().plus(UPTIME_ROUNDING);
    return requiredUptime.toNanos() - (redlock.now() - current.startedNanos());
  }

  @Override
  public void onConnected(ShardConnection connection) {
    ServerProcess previousProcess = server;
    long started = connection.serverStartNanos();
    if (previousProcess != null && !connection.reportsIdentity()) {
      // The uptime may be a proxy's, and the server behind it may just have restarted.
      started = redlock.now();
    } else if (previousProcess != null) {
      // A clock step on the server distorts its reported uptime. For the same process, keep the
      // earlier of the two start times. A new process cannot have started before the old one's last
      // reply.
      boolean sameProcess = previousProcess.identity().equals(connection.serverIdentity());
      long observedBound = sameProcess ? previousProcess.startedNanos() : lastReplyNanos;
      boolean observedIsEarlier = observedBound - started < 0;
      if (sameProcess ? observedIsEarlier : !observedIsEarlier) {
        started = observedBound;
      }
    }
    server = new ServerProcess(connection.serverIdentity(), connection.runId(), started);
    if (!connection.runId().isEmpty()) {
      redlock.warnIfDuplicate(this);
    }
    lastReplyNanos = redlock.now();
    subscriptions.resubscribeAll();
    deferredReleases
        .keySet()
        .forEach(value -> releaseRetries.submit(value, () -> retryRelease(value)));
  }

  @Override
  public void onDisconnected(ShardConnection connection) {
    // Failed releases are retried on the next connection.
  }

  @Override
  public void onMessage(String channel, String message) {
    redlock.onReleased(channel, index);
  }

  /**
   * Deletes a lock's key if it has this value. If the node is down, retries after the reconnect.
   */
  CompletionStage<ReleaseReply> release(ReleaseCommand release, String value) {
    ShardConnection connection;
    try {
      connection = connection();
    } catch (HoldfastException unavailable) {
      deferRelease(release, value, null);
      return CompletableFuture.failedFuture(unavailable);
    }
    return release(connection, release, value);
  }

  private CompletionStage<ReleaseReply> release(
      ShardConnection connection, ReleaseCommand release, String value) {
    CompletionStage<ReleaseReply> released =
        track(release.send(connection))
            .whenComplete((reply, failure) -> {
              if (failure != null) {
                deferRelease(release, value, connection);
              } else {
                deferredReleases.remove(value);
              }
            });
    releasesInFlight.add(released);
    return released.whenComplete((reply, failure) -> releasesInFlight.remove(released));
  }

  /** Completes when every release that was sent has succeeded or failed. */
  CompletableFuture<Void> awaitReleases() {
    return CompletableFuture.allOf(
            releasesInFlight.stream()
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null);
  }

  private void deferRelease(
      ReleaseCommand release, String value, @Nullable ShardConnection failedConnection) {
    if (deferredReleases.size() >= DEFERRED_RELEASES_MAX) {
      return;
    }
    deferredReleases.put(value, release);
    try {
      ShardConnection current = connection();
      if (current != failedConnection && deferredReleases.remove(value) != null) {
        CompletionStage<ReleaseReply> _ = release(current, release, value);
      }
    } catch (HoldfastException unavailable) {
      // The release is retried on the next connection.
    }
  }

  private CompletionStage<?> retryRelease(String value) {
    ReleaseCommand release = deferredReleases.remove(value);
    return release == null ? CompletableFuture.completedFuture(true) : release(release, value);
  }

  @Override
  public String toString() {
    return name;
  }
}
