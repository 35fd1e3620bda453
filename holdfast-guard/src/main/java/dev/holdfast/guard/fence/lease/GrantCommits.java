package dev.holdfast.guard.fence.lease;

import java.util.HashSet;
import java.util.Set;

/**
 * What the leases of one grant know together. After a handoff inside the process, it spares the
 * next holder its probe: the holders of earlier grants have been awaited, and this grant's own
 * commits are counted here. Guarded by this.
 */
final class GrantCommits {
  /** The servers on which no holder of an earlier grant can commit any more. */
  private final Set<Object> cleared = new HashSet<>(2);

  /** The transactions that have taken the database's lock, unless they are known to have ended. */
  private int unfinished;

  synchronized boolean isCleared(Object route) {
    return unfinished == 0 && cleared.contains(route);
  }

  synchronized void markCleared(Object route) {
    cleared.add(route);
  }

  /** Must precede the confirmation of the lease, which fails after a handoff. */
  synchronized void onTaken() {
    unfinished++;
  }

  synchronized void onEnded() {
    unfinished--;
  }
}
