package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.Doubt;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.SteppableClock;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Five independent Redis for Redlock. They are paused, restarted with their data and without, and
 * their clocks are stepped, if the machine has what is needed for that.
 */
final class RedlockServers implements Servers {

  private static final int NODES = 5;
  private static final Duration HOUR = Duration.ofHours(1);
  private static final long LOOK_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final boolean clocks = SteppableClock.isAvailable();
  private final List<RedisServer> nodes = new ArrayList<>();
  private final Duration ttl;
  private final List<Doubt> doubts = new ArrayList<>();

  /** When nodes have lost their data. */
  private final Deque<Long> forgotNanos = new ArrayDeque<>();

  RedlockServers(Duration ttl) {
    this.ttl = ttl;
    for (int i = 0; i < NODES; i++) {
      nodes.add(clocks ? RedisServer.builder().ownClock().start() : RedisServer.start());
    }
  }

  @Override
  public Network network() {
    return Network.ofRedis(nodes);
  }

  @Override
  public String uri() {
    List<String> hosts = nodes.stream().map(node -> node.host() + ":" + node.port()).toList();
    return "redlock://" + String.join(",", hosts);
  }

  @Override
  public String options() {
    return "&ttl=%1$dms&longestTtl=%1$dms".formatted(ttl.toMillis());
  }

  @Override
  public Set<Mischief> faults() {
    Set<Mischief> possible =
        Mischief.messagesAnd(
            Mischief.ONE_WAY, Mischief.SERVER_PAUSE, Mischief.SERVER_RESTART, Mischief.SERVER_LOSS);
    if (clocks) {
      possible.add(Mischief.CLOCK_STEP);
    }
    return possible;
  }

  @Override
  public boolean faultsMayOverlap() {
    return true;
  }

  @Override
  public void plan(Draw draw, Fault fault) {
    RedisServer node = draw.oneOf(nodes);
    switch (draw.mischief()) {
      case SERVER_PAUSE -> fault.lasting(draw.time(), node::pause, node::resume);
      // A paused server cannot shut down.
      case SERVER_RESTART -> fault.run(node::resume).run(node::restartWithData);
      case SERVER_LOSS ->
          fault.orMiss(Duration.ZERO, this::mayForget).run(node::restartWithoutData);
      case CLOCK_STEP -> step(draw, fault);
      default -> throw draw.unsupported();
    }
  }

  /**
   * Tokens rise over leases that share a node which has kept its data. So fewer nodes than a quorum
   * may forget before the others have told them the numbers, which happens with the next leases.
   */
  private boolean mayForget() {
    long now = System.nanoTime();
    forgotNanos.removeIf(then -> now - then > 3 * ttl.toNanos());
    if (forgotNanos.size() >= NODES / 2) {
      return false;
    }
    forgotNanos.add(now);
    return true;
  }

  /** Steps the clocks of one to all nodes, and sets them right in the end, which is a step too. */
  private void step(Draw draw, Fault fault) {
    Random random = draw.random();
    Duration by = draw.oneOf(List.of(HOUR, HOUR.negated(), ttl, ttl.negated()));
    List<RedisServer> some = new ArrayList<>(nodes);
    Collections.shuffle(some, random);
    List<RedisServer> stepped = some.subList(0, 1 + random.nextInt(NODES));
    fault.lasting(draw.time(), () -> step(stepped, by), () -> step(stepped, by.negated()));
  }

  /** A step forward ends keys under their holders, who find out with their next renewal. */
  private void step(List<RedisServer> stepped, Duration by) {
    long before = System.nanoTime();
    stepped.forEach(node -> node.stepClock(by));
    if (!by.isNegative()) {
      doubts.add(new Doubt(before, System.nanoTime() + ttl.toNanos()));
    }
  }

  @Override
  public List<Doubt> doubts() {
    return List.copyOf(doubts);
  }

  /** What killed processes have left lasts for their TTL, and nobody may have asked since. */
  @Override
  public List<String> leftovers() {
    long startNanos = System.nanoTime();
    List<String> left = RedisServers.lockKeys(nodes);
    while (!left.isEmpty() && System.nanoTime() - startNanos < 2 * ttl.toNanos()) {
      LockSupport.parkNanos(LOOK_NANOS);
      left = RedisServers.lockKeys(nodes);
    }
    return left;
  }

  @Override
  public void close() {
    nodes.forEach(RedisServer::close);
  }
}
