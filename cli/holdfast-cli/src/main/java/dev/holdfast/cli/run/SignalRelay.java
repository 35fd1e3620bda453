package dev.holdfast.cli.run;

import dev.holdfast.cli.posix.Signal;
import dev.holdfast.cli.tree.SignalScope;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Determines whether a signal sent to the CLI was also sent to other processes, so that the command
 * receives it exactly once.
 *
 * <p>Senders such as {@code timeout} and systemd signal our pid first and the other processes next.
 * Each signal is therefore delayed for a short window, and then compared with the signals received
 * by two witnesses. A {@linkplain dev.holdfast.cli.tree.SignalWitness witness} is an idle process
 * that only collects signals; one is in our process group, and one outside it.
 *
 * <p>Used by the main thread only.
 */
final class SignalRelay {

  static final long WINDOW_NANOS = Duration.ofMillis(200).toNanos();

  private record Arrival(Signal signal, long nanos) {}

  private final Supplier<OptionalLong> groupWitness;
  private final Supplier<OptionalLong> outsideWitness;
  private final Queue<Arrival> pending = new ArrayDeque<>();

  // The time at which each signal was last seen or delivered.
  private final Map<Signal, Long> seenInGroup = new EnumMap<>(Signal.class);
  private final Map<Signal, Long> seenOutsideGroup = new EnumMap<>(Signal.class);
  private final Map<Signal, Long> delivered = new EnumMap<>(Signal.class);

  private boolean hasWitness;

  SignalRelay(Supplier<OptionalLong> groupWitness, Supplier<OptionalLong> outsideWitness) {
    this.groupWitness = groupWitness;
    this.outsideWitness = outsideWitness;
    // Loads the classes that reset() needs; its next call, just after the command starts, must be
    // fast.
    reset();
  }

  /** Discards what the witnesses received before the command started. */
  void reset() {
    hasWitness = groupWitness.get().isPresent();
    OptionalLong _ = outsideWitness.get();
  }

  void add(Signal signal, long nowNanos) {
    pending.add(new Arrival(signal, nowNanos));
  }

  boolean isPending(Signal signal) {
    return pending.stream().anyMatch(arrival -> arrival.signal() == signal);
  }

  long nanosUntilNext(long nowNanos) {
    return pending.isEmpty() ? Long.MAX_VALUE : pending.element().nanos() + WINDOW_NANOS - nowNanos;
  }

  /**
   * Polls the witnesses, and passes the signals whose window has elapsed to the receiver, in order.
   */
  void deliver(long nowNanos, BiConsumer<Signal, SignalScope> receiver) {
    OptionalLong groupSignals = groupWitness.get();
    hasWitness = groupSignals.isPresent();
    recordSignals(groupSignals, seenInGroup, nowNanos);
    recordSignals(outsideWitness.get(), seenOutsideGroup, nowNanos);
    while (nanosUntilNext(nowNanos) <= 0) {
      Arrival arrival = pending.remove();
      SignalScope scope = scopeOf(arrival.signal(), arrival.nanos());
      // A signal that is sent both to our pid and to our group arrives twice. Deliver it once.
      if (scope == SignalScope.PID || !isRecent(delivered, arrival.signal(), arrival.nanos())) {
        delivered.put(arrival.signal(), arrival.nanos());
        receiver.accept(arrival.signal(), scope);
      }
    }
  }

  /**
   * Returns which other processes have received this signal. Ignores signals that the witnesses saw
   * more than {@link #WINDOW_NANOS} before the given time.
   */
  SignalScope scopeOf(Signal signal, long nanos) {
    if (isRecent(seenInGroup, signal, nanos)) {
      return isRecent(seenOutsideGroup, signal, nanos) ? SignalScope.ALL : SignalScope.GROUP;
    }
    // Without a witness process, assume that INT comes from the terminal.
    return !hasWitness && signal == Signal.INT ? SignalScope.GROUP : SignalScope.PID;
  }

  private static void recordSignals(OptionalLong set, Map<Signal, Long> times, long nowNanos) {
    for (Signal signal : Signal.values()) {
      if (signal.isIn(set.orElse(0))) {
        times.put(signal, nowNanos);
      }
    }
  }

  private static boolean isRecent(Map<Signal, Long> times, Signal signal, long nanos) {
    Long last = times.get(signal);
    return last != null && nanos - last <= WINDOW_NANOS;
  }
}
