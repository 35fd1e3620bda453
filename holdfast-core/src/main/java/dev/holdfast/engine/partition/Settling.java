package dev.holdfast.engine.partition;

import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Delays the admission of new members until no more arrive, so that members which start together
 * cause one rebalance. A departure counts at once. Confined to the loop.
 */
final class Settling {

  static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);
  static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

  private Set<Long> listed = Set.of();
  private Set<Long> settled = Set.of();
  private long firstArrivalNanos;
  private long lastArrivalNanos;

  /** Returns those of the listed members that have settled, in the same order. */
  List<Long> settled(List<Long> members, long nowNanos) {
    if (!listed.containsAll(members)) {
      firstArrivalNanos = settled.containsAll(listed) ? nowNanos : firstArrivalNanos;
      lastArrivalNanos = nowNanos;
    }
    listed = Set.copyOf(members);
    boolean due =
        nowNanos - lastArrivalNanos >= QUIET_NANOS
            || nowNanos - firstArrivalNanos >= DELAY_NANOS_MAX;
    List<Long> result = due ? members : members.stream().filter(settled::contains).toList();
    settled = Set.copyOf(result);
    return result;
  }
}
