package dev.holdfast.spring.held;

import dev.holdfast.Lease;
import dev.holdfast.spring.held.HeldLocks.LockId;
import dev.holdfast.spring.held.HeldLocks.Scope;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * The release of a lease that outlives its call. It passes from scope to scope, until none of the
 * thread's scopes holds the lock. Confined to that thread, like {@link KeptLocks}.
 */
public final class PendingRelease {

  private final Map<LockId, Lease> unreleased = new HashMap<>();
  private final Runnable releaseAll;
  private final Consumer<Lease> releaseMember;

  PendingRelease(
      List<LockId> keys, Lease lease, Runnable releaseAll, Consumer<Lease> releaseMember) {
    Map<String, Lease> members = new HashMap<>();
    lease.members().forEach(member -> members.put(member.name(), member));
    keys.forEach(key -> unreleased.put(key, members.getOrDefault(key.name(), lease)));
    this.releaseAll = releaseAll;
    this.releaseMember = releaseMember;
  }

  /** Releases those of the locks that no scope holds, and leaves the others to their holders. */
  void releaseUnused(List<LockId> keys) {
    var heirs = new IdentityHashMap<Scope, List<LockId>>(2);
    List<Runnable> releases = new ArrayList<>();
    for (LockId key : keys) {
      Scope holder = HeldLocks.innermostHolder(key);
      if (holder != null) {
        heirs.computeIfAbsent(holder, it -> new ArrayList<>()).add(key);
      } else {
        Lease member = Objects.requireNonNull(unreleased.remove(key));
        releases.add(() -> releaseMember.accept(member));
      }
    }
    heirs.forEach((heir, held) -> heir.inherit(held, this));
    runAll(unreleased.isEmpty() ? List.of(releaseAll) : releases);
  }

  /** Runs every step, and then throws the first failure. */
  static void runAll(List<Runnable> steps) {
    RuntimeException first = null;
    for (Runnable step : steps) {
      try {
        step.run();
      } catch (RuntimeException failure) {
        if (first == null) {
          first = failure;
        } else {
          first.addSuppressed(failure);
        }
      }
    }
    if (first != null) {
      throw first;
    }
  }
}
