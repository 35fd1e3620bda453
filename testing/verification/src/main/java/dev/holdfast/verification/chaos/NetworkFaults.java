package dev.holdfast.verification.chaos;

import dev.holdfast.testing.proxy.AfterDrop;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.FaultTrap;
import dev.holdfast.testing.proxy.MessageMatcher;
import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.Random;
import java.util.function.Consumer;

/** Injects faults into one worker's connections, or into individual Redis messages on them. */
final class NetworkFaults {

  private static final int TARGET_REQUEST_INDEX_MAX = 8;
  private static final Duration TRAP_TIMEOUT = Duration.ofSeconds(2);

  private NetworkFaults() {}

  /** Starts the fault, and adds the steps that end it. */
  static void start(FaultParameters params, FaultSequence fault) {
    ProxyNetwork network = params.slot().network();
    Random random = params.random();
    Duration upToTtl = params.duration().multipliedBy(2);
    Duration upToTwoTtls = params.duration().multipliedBy(4);
    fault.cleanup(() -> network.forEach(TcpProxy::restore));
    switch (params.kind()) {
      case CUT -> network.forEach(TcpProxy::cut);
      case RESET -> network.forEach(TcpProxy::reset);
      case CLIENT_SIDE_CUT -> {
        network.forEach(TcpProxy::cutClientSide);
        fault.delay(upToTtl).run(() -> network.forEach(TcpProxy::cut));
      }
      case BLACK_HOLE -> {
        network.forEach(TcpProxy::blackHole);
        fault.delay(upToTwoTtls);
      }
      case BLACK_HOLE_REPLIES -> {
        network.forEach(proxy -> proxy.blackHole(Direction.TO_CLIENT));
        fault.delay(upToTwoTtls);
      }
      case DELAY -> {
        for (Direction direction : Direction.values()) {
          Duration delay = Duration.ofMillis(random.nextInt(100));
          network.forEach(proxy -> proxy.delay(direction, delay));
        }
        fault.delay(upToTwoTtls);
      }
      case REFUSE -> {
        network.forEach(TcpProxy::refuse);
        network.forEach(TcpProxy::cut);
        fault.delay(upToTtl);
      }
      default -> startOnProxy(params.pick(network.inUse()), params, fault);
    }
  }

  /** Slows a worker's network for up to a TTL, and then until it has completed a lease. */
  static void slowDown(FaultParameters params, FaultSequence fault, Duration roundTrip) {
    ProxyNetwork network = params.slot().network();
    for (Direction direction : Direction.values()) {
      network.forEach(proxy -> proxy.delay(direction, roundTrip.dividedBy(2)));
    }
    fault
        .delay(params.duration().multipliedBy(2))
        .awaitProgress(params.slot())
        .cleanup(() -> network.forEach(TcpProxy::restore));
  }

  /** Adds a step that disconnects a worker until the end of the fault. */
  static void cutOff(ProxyNetwork network, FaultSequence fault) {
    fault
        .run(() -> network.forEach(TcpProxy::refuse))
        .run(() -> network.forEach(TcpProxy::cut))
        .cleanup(() -> network.forEach(TcpProxy::restore));
  }

  private static void startOnProxy(TcpProxy proxy, FaultParameters params, FaultSequence fault) {
    Random random = params.random();
    MessageMatcher targetRequest =
        MessageMatcher.command("EVALSHA").nth(1 + random.nextInt(TARGET_REQUEST_INDEX_MAX));
    Consumer<FaultTrap> awaitTriggered = trap -> fault.awaitOrSkip(TRAP_TIMEOUT, trap::isTriggered);
    switch (params.kind()) {
      case ONE_SERVER_UNREACHABLE -> proxy.blackHole();
      case LATE_PUSHES -> proxy.delayPushes(Duration.ofMillis(random.nextInt(300)));
      case DROP_REQUEST -> awaitTriggered.accept(proxy.dropRequest(targetRequest, AfterDrop.CUT));
      case DROP_REPLY -> awaitTriggered.accept(proxy.dropReply(targetRequest, AfterDrop.CUT));
      case DROP_REPLY_AND_HANG ->
          awaitTriggered.accept(proxy.dropReply(targetRequest, AfterDrop.SILENCE));
      case DROP_PUSH -> {
        awaitTriggered.accept(proxy.dropPush(1 + random.nextInt(3)));
        fault.cleanup(proxy::cut);
      }
      default -> throw params.unsupported();
    }
    fault.delay(params.duration());
  }
}
