package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Suspends a primary while a sentinel fails it over. Sentinel promotes a replica without telling
 * the primary, which goes on acknowledging writes that its successor never receives.
 *
 * <p>Only the sentinel that runs the failover knows of it, and is polled for the outcome. An abort
 * ends the suspension. A promotion does not, because the other sentinels may name the former
 * primary for a little longer.
 *
 * <p>Runs on network threads and the timer thread; all state is volatile or concurrent.
 */
final class SentinelFailovers {

  private static final Logger LOGGER = System.getLogger(SentinelFailovers.class.getName());
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private record Key(Endpoint sentinel, Endpoint outgoing) {}

  private final SentinelQuorumQuery query;
  private final Scheduler scheduler;
  private final Switchover switchover;
  private final Consumer<Endpoint> onReplaced;
  private final Map<Key, Failover> failovers = new ConcurrentHashMap<>();
  private volatile boolean closed;

  /** Creates an instance that passes former primaries to {@code onReplaced}, repeatedly. */
  SentinelFailovers(
      SentinelQuorumQuery query,
      Scheduler scheduler,
      Switchover switchover,
      Consumer<Endpoint> onReplaced) {
    this.query = query;
    this.scheduler = scheduler;
    this.switchover = switchover;
    this.onReplaced = onReplaced;
  }

  /** Called when a sentinel starts a failover. */
  void onStarted(Endpoint sentinel, Endpoint outgoing) {
    Failover failover = new Failover(new Key(sentinel, outgoing));
    switchover.suspend(outgoing);
    Failover earlier = failovers.put(failover.key, failover);
    if (earlier != null) {
      earlier.end();
    }
    Scheduler.Timer _ = scheduler.schedule(failover::expire, Switchover.SUSPENSION_MAX.toNanos());
    failover.poll();
  }

  /** Examines any reply, which may reveal a failover whose announcement this client missed. */
  void onReply(Endpoint sentinel, SentinelReply reply) {
    Endpoint outgoing = reply.outgoing();
    if (outgoing != null && !failovers.containsKey(new Key(sentinel, outgoing))) {
      onStarted(sentinel, outgoing);
    }
    endOutdated(reply);
  }

  /** Ends failovers that a later one has superseded, since it may have restored their primary. */
  private void endOutdated(SentinelReply reply) {
    for (Failover failover : failovers.values()) {
      SentinelReply promotion = failover.promotion;
      if (promotion != null
          && reply.epoch() > promotion.epoch()
          && !reply.primary().equals(promotion.primary())) {
        failover.end();
      }
    }
  }

  /** Returns the server that has just replaced the given one, or else that server itself. */
  Endpoint successorOrSelf(Endpoint server) {
    for (Failover failover : failovers.values()) {
      SentinelReply promotion = failover.promotion;
      if (promotion != null && failover.key.outgoing().equals(server)) {
        return promotion.primary();
      }
    }
    return server;
  }

  void close() {
    closed = true;
  }

  private final class Failover {
    private final Key key;
    private final AtomicBoolean ended = new AtomicBoolean();
    private volatile @Nullable SentinelReply promotion;

    private Failover(Key key) {
      this.key = key;
    }

    private void poll() {
      if (closed || ended.get()) {
        return;
      }
      if (promotion != null) {
        // A connection attempt that began before the promotion may have succeeded since.
        onReplaced.accept(key.outgoing());
        pollLater();
        return;
      }
      query
          .ask(key.sentinel())
          .whenComplete((reply, failure) -> {
            if (failure == null && !ended.get()) {
              reply.ifPresent(this::onPolled);
            }
            pollLater();
          });
    }

    private void pollLater() {
      Scheduler.Timer _ = scheduler.schedule(this::poll, POLL_INTERVAL.toNanos());
    }

    /** Only polls decide the outcome, because other replies may predate the failover. */
    private void onPolled(SentinelReply reply) {
      if (!reply.primary().equals(key.outgoing())) {
        endOutdated(reply);
        promotion = reply;
        switchover.observe();
        onReplaced.accept(key.outgoing());
      } else if (reply.idle()) {
        end();
      }
    }

    private void expire() {
      if (promotion == null && !ended.get() && !closed) {
        LOGGER.log(
            Level.WARNING,
            "The sentinel at {0} has reported no outcome of its failover of {1} within {2}s. Locks"
                + " are no longer held back, and those that this server grants may be lost.",
            key.sentinel(),
            key.outgoing(),
            Switchover.SUSPENSION_MAX.toSeconds());
      }
      end();
    }

    private void end() {
      if (ended.compareAndSet(false, true)) {
        failovers.remove(key, this);
        switchover.resume(key.outgoing());
      }
    }
  }
}
