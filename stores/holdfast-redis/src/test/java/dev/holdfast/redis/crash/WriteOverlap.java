package dev.holdfast.redis.crash;

import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisErrorException;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.OptionalLong;

/**
 * How long an isolated primary keeps acknowledging writes, compared with its successor. All times
 * count from the cut.
 *
 * @param lastOldWrite the last write that the isolated primary acknowledged
 * @param promotion when a replica first reported itself as a primary
 * @param firstNewWrite when a client could first find that replica and write to it
 */
record WriteOverlap(Duration lastOldWrite, Duration promotion, Duration firstNewWrite) {

  private static final Duration INTERVAL = Duration.ofMillis(20);

  /** Negative if there was a gap in which neither server accepted writes. */
  Duration overlap() {
    return lastOldWrite.minus(firstNewWrite);
  }

  /** Isolates the first primary, and writes to both sides until the old one has been replaced. */
  static WriteOverlap measure(Deployment deployment) {
    try (RawRedis old = deployment.firstPrimary().raw()) {
      deployment.isolateFirstPrimary();
      Probe probe = new Probe(deployment, old);
      await().atMost(Deployment.WAIT).pollInterval(INTERVAL).until(probe::isReplaced);
      return new WriteOverlap(
          Duration.ofNanos(probe.lastOldWrite),
          Duration.ofNanos(probe.promotion.orElseThrow()),
          Duration.ofNanos(probe.firstNewWrite.orElseThrow()));
    }
  }

  @Override
  public String toString() {
    return "overlap %d ms (last old write %d, promotion %d, first new write %d)"
        .formatted(
            overlap().toMillis(),
            lastOldWrite.toMillis(),
            promotion.toMillis(),
            firstNewWrite.toMillis());
  }

  private static final class Probe {
    private final Deployment deployment;
    private final RawRedis old;
    private final long cut = System.nanoTime();
    private long lastOldWrite;
    private OptionalLong promotion = OptionalLong.empty();
    private OptionalLong firstNewWrite = OptionalLong.empty();

    Probe(Deployment deployment, RawRedis old) {
      this.deployment = deployment;
      this.old = old;
    }

    boolean isReplaced() {
      boolean oldAccepts = acceptsWrite(old);
      if (oldAccepts) {
        lastOldWrite = elapsed();
      }
      if (firstNewWrite.isEmpty()) {
        deployment.promotedReplica().ifPresent(this::probeSuccessor);
      }
      return !oldAccepts && firstNewWrite.isPresent();
    }

    private void probeSuccessor(RedisServer successor) {
      long now = elapsed();
      if (promotion.isEmpty()) {
        promotion = OptionalLong.of(now);
      }
      try (RawRedis raw = successor.raw()) {
        if (deployment.announces(successor) && acceptsWrite(raw)) {
          firstNewWrite = OptionalLong.of(now);
        }
      }
    }

    private boolean acceptsWrite(RawRedis server) {
      try {
        server.command("INCR", deployment.probeKey());
        return true;
      } catch (RedisErrorException refusal) {
        // Any other error would mean that the primary has heard of its successor.
        if (!String.valueOf(refusal.getMessage()).matches("(NOREPLICAS|CLUSTERDOWN) .*")) {
          throw refusal;
        }
        return false;
      }
    }

    private long elapsed() {
      return System.nanoTime() - cut;
    }
  }
}
