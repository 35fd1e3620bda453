package dev.holdfast.verification.soak;

import dev.holdfast.testing.proxy.TcpProxy;
import java.time.Duration;
import java.util.function.Consumer;

/** The network faults of a soak run, in the order in which the run repeats them. */
@SuppressWarnings("ImmutableEnumChecker") // The actions have no state.
enum Outage {
  RESET(Duration.ZERO, TcpProxy::reset),
  /** Lasts longer than the session TTL, so that every lease is lost. */
  PARTITION(SoakRun.SESSION_TTL.plusSeconds(2), TcpProxy::blackHole),
  REFUSAL(
      Duration.ofSeconds(2),
      proxy -> {
        proxy.refuse();
        proxy.cut();
      }),
  /** Lasts longer than the command timeout, but not as long as the session TTL. */
  STALL(Duration.ofMillis(2_500), TcpProxy::blackHole),
  SLOW_LINK(Duration.ofSeconds(3), proxy -> proxy.limitBandwidth(2_000));

  final Duration duration;
  final Consumer<TcpProxy> inject;

  Outage(Duration duration, Consumer<TcpProxy> inject) {
    this.duration = duration;
    this.inject = inject;
  }
}
