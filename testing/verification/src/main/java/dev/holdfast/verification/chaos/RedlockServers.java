package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.ClockStepWindow;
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
 * Five independent Redis servers for Redlock. They are paused and restarted with or without their
 * data, and their clocks are stepped if libfaketime is installed.
 */
final class RedlockServers implements StoreServers {

  private static final int NODES = 5;
  private static final Duration HOUR = Duration.ofHours(1);
  private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

  private final boolean canStepClocks = SteppableClock.isAvailable();
  private final List<RedisServer> nodes = new ArrayList<>();
  private final Duration ttl;
  private final List<ClockStepWindow> clockSteps = new ArrayList<>();

  /** The times of recent data losses. */
  private final Deque<Long> dataLossNanos = new ArrayDeque<>();

  RedlockServers(Duration ttl) {
    this.ttl = ttl;
    for (int i = 0; i < NODES; i++) {
      nodes.add(
          canStepClocks ? RedisServer.builder().steppableClock().start() : RedisServer.start());
    }
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofRedis(nodes);
  }

  @Override
  public String uri() {
    List<String> hosts = nodes.stream().map(node -> node.host() + ":" + node.port()).toList();
    return "redlock://" + String.join(",", hosts);
  }

  @Override
  public String addressOptions() {
    return "&ttl=%1$dms&longestTtl=%1$dms".formatted(ttl.toMillis());
  }

  @Override
  public Set<FaultKind> faults() {
    Set<FaultKind> possible =
        FaultKind.redisMessageFaultsPlus(
            FaultKind.ONE_SERVER_UNREACHABLE,
            FaultKind.SERVER_PAUSE,
            FaultKind.SERVER_RESTART,
            FaultKind.SERVER_DATA_LOSS);
    if (canStepClocks) {
      possible.add(FaultKind.CLOCK_STEP);
    }
    return possible;
  }

  @Override
  public boolean faultsMayOverlap() {
    return true;
  }

  @Override
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    RedisServer node = params.pick(nodes);
    switch (params.kind()) {
      case SERVER_PAUSE -> fault.applyFor(params.duration(), node::pause, node::resume);
      // Another fault may have paused the server, and a paused server cannot shut down for the
      // restart.
      case SERVER_RESTART -> fault.run(node::resume).run(node::restartWithData);
      case SERVER_DATA_LOSS ->
          fault.awaitOrSkip(Duration.ZERO, this::tryReserveDataLoss).run(node::restartWithoutData);
      case CLOCK_STEP -> stepClocks(params, fault);
      default -> throw params.unsupported();
    }
  }

  /**
   * Records a data loss if one is allowed now. Fencing tokens increase only if the quorums of
   * consecutive leases share a node that kept its data. Therefore only a minority of the nodes may
   * lose their data within three TTLs. In that time, new leases restore the token counters on those
   * nodes.
   */
  private boolean tryReserveDataLoss() {
    long now = System.nanoTime();
    dataLossNanos.removeIf(lossNanos -> now - lossNanos > 3 * ttl.toNanos());
    if (dataLossNanos.size() >= NODES / 2) {
      return false;
    }
    dataLossNanos.add(now);
    return true;
  }

  /** Shifts the clocks of one or more nodes by a random offset, and later shifts them back. */
  private void stepClocks(FaultParameters params, FaultSequence fault) {
    Random random = params.random();
    Duration offset = params.pick(List.of(HOUR, HOUR.negated(), ttl, ttl.negated()));
    List<RedisServer> shuffled = new ArrayList<>(nodes);
    Collections.shuffle(shuffled, random);
    List<RedisServer> stepped = shuffled.subList(0, 1 + random.nextInt(NODES));
    fault.applyFor(
        params.duration(),
        () -> stepClocks(stepped, offset),
        () -> stepClocks(stepped, offset.negated()));
  }

  /**
   * Shifts the clocks. A forward shift expires lock keys early, and their holders detect that only
   * at the next renewal, so the period is recorded for the history checker.
   */
  private void stepClocks(List<RedisServer> stepped, Duration offset) {
    long before = System.nanoTime();
    stepped.forEach(node -> node.stepClock(offset));
    if (!offset.isNegative()) {
      clockSteps.add(new ClockStepWindow(before, System.nanoTime() + ttl.toNanos()));
    }
  }

  @Override
  public List<ClockStepWindow> clockStepWindows() {
    return List.copyOf(clockSteps);
  }

  /** The keys of killed processes remain until their TTL expires, so this polls for two TTLs. */
  @Override
  public List<String> leftovers() {
    long startNanos = System.nanoTime();
    List<String> remaining = RedisServers.lockKeys(nodes);
    while (!remaining.isEmpty() && System.nanoTime() - startNanos < 2 * ttl.toNanos()) {
      LockSupport.parkNanos(POLL_NANOS);
      remaining = RedisServers.lockKeys(nodes);
    }
    return remaining;
  }

  @Override
  public void close() {
    nodes.forEach(RedisServer::close);
  }
}
