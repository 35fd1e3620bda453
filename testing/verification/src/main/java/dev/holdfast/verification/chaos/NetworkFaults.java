package dev.holdfast.verification.chaos;

import dev.holdfast.testing.proxy.After;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.Match;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.proxy.Trap;
import java.time.Duration;
import java.util.Random;
import java.util.function.Consumer;

/** Faults of one worker's connections, and of single Redis messages on them. */
final class NetworkFaults {

  private static final int NEARBY_MESSAGES = 8;
  private static final Duration TRAP_WAIT_MAX = Duration.ofSeconds(2);

  private NetworkFaults() {}

  /** Begins the fault, and adds the steps that end it. */
  static void begin(Draw draw, Fault fault) {
    Network network = draw.post().network();
    Random random = draw.random();
    Duration upToTtl = draw.time().multipliedBy(2);
    Duration upToTwoTtls = draw.time().multipliedBy(4);
    fault.cleanup(() -> network.each(TcpProxy::restore));
    switch (draw.mischief()) {
      case CUT -> network.each(TcpProxy::cut);
      case RESET -> network.each(TcpProxy::reset);
      case HALF_CUT -> {
        network.each(TcpProxy::cutClientSide);
        fault.delay(upToTtl).run(() -> network.each(TcpProxy::cut));
      }
      case BLACK_HOLE -> {
        network.each(TcpProxy::blackHole);
        fault.delay(upToTwoTtls);
      }
      case DEAF_CLIENT -> {
        network.each(way -> way.blackHole(Direction.TO_CLIENT));
        fault.delay(upToTwoTtls);
      }
      case DELAY -> {
        for (Direction direction : Direction.values()) {
          Duration delay = Duration.ofMillis(random.nextInt(100));
          network.each(way -> way.delay(direction, delay));
        }
        fault.delay(upToTwoTtls);
      }
      case REFUSE -> {
        network.each(TcpProxy::refuse);
        network.each(TcpProxy::cut);
        fault.delay(upToTtl);
      }
      default -> beginOn(draw.oneOf(network.inUse()), draw, fault);
    }
  }

  private static void beginOn(TcpProxy way, Draw draw, Fault fault) {
    Random random = draw.random();
    Match nearby = Match.command("EVALSHA").nth(1 + random.nextInt(NEARBY_MESSAGES));
    Consumer<Trap> await = trap -> fault.orMiss(TRAP_WAIT_MAX, trap::isSprung);
    switch (draw.mischief()) {
      case ONE_WAY -> way.blackHole();
      case LATE_PUSHES -> way.delayPushes(Duration.ofMillis(random.nextInt(300)));
      case DROP_REQUEST -> await.accept(way.dropRequest(nearby, After.CUT));
      case DROP_REPLY -> await.accept(way.dropReply(nearby, After.CUT));
      case SILENCE -> await.accept(way.dropReply(nearby, After.SILENCE));
      case DROP_PUSH -> {
        await.accept(way.dropPush(1 + random.nextInt(3)));
        fault.cleanup(way::cut);
      }
      default -> throw draw.unsupported();
    }
    fault.delay(draw.time());
  }
}
