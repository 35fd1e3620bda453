package dev.holdfast.engine.partition;

import dev.holdfast.store.codec.MemberNote;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Delays the admission of new members until no more arrive, so that members which start together
 * cause one rebalance. A departure counts at once. Confined to the loop.
 */
final class Settling {

  private static final long QUIET_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final long DELAY_NANOS_MAX = TimeUnit.SECONDS.toNanos(3);

  private Set<MemberNote> listed = Set.of();
  private Set<MemberNote> settled = Set.of();
  private long firstArrivalNanos;
  private long lastArrivalNanos;

  /** Returns those of the listed members that have settled, in the same order. */
  List<MemberNote> settled(List<MemberNote> members, long nowNanos) {
    if (!listed.containsAll(members)) {
      firstArrivalNanos = settled.containsAll(listed) ? nowNanos : firstArrivalNanos;
      lastArrivalNanos = nowNanos;
    }
    listed = Set.copyOf(members);
    boolean due =
        nowNanos - lastArrivalNanos >= QUIET_NANOS
            || nowNanos - firstArrivalNanos >= DELAY_NANOS_MAX;
    List<MemberNote> result = due ? members : members.stream().filter(settled::contains).toList();
    settled = Set.copyOf(result);
    return result;
  }
}
