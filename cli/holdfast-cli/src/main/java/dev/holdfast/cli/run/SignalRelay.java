package dev.holdfast.cli.run;

import dev.holdfast.cli.posix.Signal;
import dev.holdfast.cli.tree.Reach;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Queue;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * Works out who else has received each of our signals, so that the command gets it exactly once.
 *
 * <p>Senders such as {@code timeout} and systemd signal our pid first and the other processes next.
 * Each signal is therefore held for a short window, and then compared with what two witnesses have
 * received: one in our process group, and one outside.
 *
 * <p>Used by the main thread only.
 */
final class SignalRelay {

  static final long WINDOW_NANOS = Duration.ofMillis(200).toNanos();

  private record Arrival(Signal signal, long nanos) {}

  private final Supplier<OptionalLong> insider;
  private final Supplier<OptionalLong> outsider;
  private final Queue<Arrival> held = new ArrayDeque<>();

  // For each signal, the last time that it happened.
  private final Map<Signal, Long> seenInside = new EnumMap<>(Signal.class);
  private final Map<Signal, Long> seenOutside = new EnumMap<>(Signal.class);
  private final Map<Signal, Long> delivered = new EnumMap<>(Signal.class);

  private boolean witnessed;

  SignalRelay(Supplier<OptionalLong> insider, Supplier<OptionalLong> outsider) {
    this.insider = insider;
    this.outsider = outsider;
    reset(); // Makes the call after the command's start quick.
  }

  /** Discards what the witnesses received before the command started. */
  void reset() {
    witnessed = insider.get().isPresent();
    OptionalLong unused = outsider.get();
  }

  void add(Signal signal, long nowNanos) {
    held.add(new Arrival(signal, nowNanos));
  }

  boolean holds(Signal signal) {
    return held.stream().anyMatch(arrival -> arrival.signal() == signal);
  }

  long nanosUntilNext(long nowNanos) {
    return held.isEmpty() ? Long.MAX_VALUE : held.element().nanos() + WINDOW_NANOS - nowNanos;
  }

  /** Polls the witnesses, and hands over the signals whose window has passed, in order. */
  void deliver(long nowNanos, BiConsumer<Signal, Reach> receiver) {
    OptionalLong inside = insider.get();
    witnessed = inside.isPresent();
    note(inside, seenInside, nowNanos);
    note(outsider.get(), seenOutside, nowNanos);
    while (nanosUntilNext(nowNanos) <= 0) {
      Arrival arrival = held.remove();
      Reach reach = reach(arrival.signal(), arrival.nanos());
      // We get two copies of a signal that is sent to our pid and to our group.
      if (reach == Reach.NONE || !isRecent(delivered, arrival.signal(), arrival.nanos())) {
        delivered.put(arrival.signal(), arrival.nanos());
        receiver.accept(arrival.signal(), reach);
      }
    }
  }

  /** Who has received this signal since one window before the given time. */
  Reach reach(Signal signal, long nanos) {
    if (isRecent(seenInside, signal, nanos)) {
      return isRecent(seenOutside, signal, nanos) ? Reach.ALL : Reach.GROUP;
    }
    // Without evidence, assume that INT comes from the terminal.
    return !witnessed && signal == Signal.INT ? Reach.GROUP : Reach.NONE;
  }

  private static void note(OptionalLong set, Map<Signal, Long> times, long nowNanos) {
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
