package dev.holdfast.cli.run;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockView;
import dev.holdfast.cli.tree.Ancestors;
import dev.holdfast.cli.tree.ProcessMarker;
import dev.holdfast.spi.ClientHandle;
import dev.holdfast.spi.QueueHead;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Detects that an enclosing {@code holdfast run} already holds the requested lock. Waiting for that
 * lock would deadlock.
 */
final class NestedRun {

  private NestedRun() {}

  /**
   * Returns an error message if an enclosing run holds the lock, and empty otherwise. The
   * environment alone is not conclusive: the enclosing run may use another store, or may have
   * ended.
   */
  static Optional<String> rejectionReason(
      DistributedLock lock, boolean mayWait, Map<String, String> environment) {
    List<String> tokens = CommandEnvironment.enclosingTokens(environment, lock.name());
    if (tokens.isEmpty()) {
      return Optional.empty();
    }
    return holders(lock).stream()
        .filter(holder -> tokens.contains(Long.toString(holder.fencingToken())))
        .filter(holder -> !holder.minimumHoldOnly())
        .filter(holder -> !mayWait || holderAwaitsThisProcess(holder, environment))
        .findFirst()
        .map(holder ->
            ("Lock '%s' is held by an enclosing 'holdfast run' (token %d), and locks are not"
                    + " reentrant across processes. Remove one of the two runs, or give them"
                    + " different names.")
                .formatted(lock.name(), holder.fencingToken()));
  }

  /** Tries the cheap read of the first holders and waiters before a full inspection. */
  private static List<LockView.Holder> holders(DistributedLock lock) {
    return ((ClientHandle) lock)
        .tryInspectHead()
        .map(QueueHead::view)
        .orElseGet(lock::inspect)
        .holders();
  }

  /**
   * Whether the holder is waiting for this process to exit. A background job is not awaited: it can
   * outlive the enclosing run and then acquire the lock.
   */
  private static boolean holderAwaitsThisProcess(
      LockView.Holder holder, Map<String, String> environment) {
    long holderPid = holder.party().pid();
    // The redis-plain format reports the pid as 0, so the holder is then identified through the
    // environment.
    return Ancestors.runsInForegroundOf(
        pid -> holderPid == 0 ? ProcessMarker.isEnclosingRun(pid, environment) : pid == holderPid);
  }
}
