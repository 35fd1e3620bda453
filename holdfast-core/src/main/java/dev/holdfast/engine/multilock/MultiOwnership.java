package dev.holdfast.engine.multilock;

import dev.holdfast.engine.lease.LeaseServices;
import dev.holdfast.engine.lock.EngineLock;
import dev.holdfast.engine.queue.LockMode;
import dev.holdfast.engine.queue.ThreadHold;
import dev.holdfast.spi.ResourceId;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The calling thread's ownership of a multi-lock. A thread that knows a member is lost may skip its
 * unlock, which would leave the other members held for good; so they are released at that point.
 * Immutable: the state is in the members' holds.
 */
final class MultiOwnership {

  private record Member(LeaseServices client, ResourceId resource, LockMode mode) {}

  /** Equal for multi-locks with the same members. Caches its hash, which every member looks up. */
  private record Key(int hash, Set<Member> members) {
    @Override
    public int hashCode() {
      return hash;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      return other instanceof Key key && members.equals(key.members);
    }
  }

  private record Held(EngineLock member, ThreadHold hold, boolean lost) {}

  private final List<EngineLock> members;
  private final Key key;

  MultiOwnership(List<EngineLock> members) {
    this.members = members;
    Set<Member> ids =
        members.stream()
            .map(member -> new Member(member.client(), member.resource(), member.mode()))
            .collect(Collectors.toSet());
    this.key = new Key(ids.hashCode(), ids);
  }

  private List<Held> holds() {
    List<Held> holds = new ArrayList<>();
    for (EngineLock member : members) {
      ThreadHold hold = member.ownership().holdToUnlock();
      if (hold != null && !member.ownership().awaitsRelease()) {
        holds.add(new Held(member, hold, member.ownership().ended(hold)));
      }
    }
    return holds;
  }

  /** Throws once, however many members were lost without the thread knowing. */
  void beforeLock() {
    List<Held> holds = holds();
    Held unnoticed = observeLosses(holds);
    if (unnoticed != null) {
      throw unnoticed.member().ownership().lost(unnoticed.hold());
    }
    releaseSurvivors(holds);
  }

  /** Every member was locked once. */
  void locked() {
    holds().forEach(held -> held.hold().shares().increment(key));
  }

  boolean observeHeld() {
    if (members.stream().allMatch(EngineLock::isHeldByCurrentThread)) {
      return true;
    }
    List<Held> holds = holds();
    observeLosses(holds);
    releaseSurvivors(holds);
    return false;
  }

  /** Returns the first loss that the thread could not know of; null if there is none. */
  private static @Nullable Held observeLosses(List<Held> holds) {
    Held unnoticed = null;
    for (Held held : holds) {
      if (held.lost() && !held.member().ownership().observeLoss(held.hold()) && unnoticed == null) {
        unnoticed = held;
      }
    }
    return unnoticed;
  }

  private void releaseSurvivors(List<Held> holds) {
    boolean dissolved = false;
    for (Held held : holds) {
      dissolved |= held.lost() && held.hold().shares().dissolve(key);
    }
    if (!dissolved) {
      return;
    }
    for (Held held : holds) {
      while (!held.lost() && lockedHere(held) && held.member().getHoldCount() > 0) {
        held.hold().shares().decrement(key);
        held.member().ownership().undoReentry();
      }
    }
  }

  private boolean lockedHere(Held held) {
    return held.hold().shares().count(key) > 0;
  }

  void unlock() {
    List<Held> own = holds().stream().filter(this::lockedHere).toList();
    // After a loss the survivors may be released already, or held only by an enclosing block.
    boolean lost =
        own.stream().anyMatch(Held::lost)
            && members.stream().noneMatch(member -> member.ownership().awaitsRelease());
    List<EngineLock> held = lost ? own.stream().map(Held::member).toList() : toUnlock();
    own.forEach(one -> one.hold().shares().decrement(key));
    List<Runnable> outcomes = new ArrayList<>();
    for (int i = held.size() - 1; i >= 0; i--) {
      outcomes.add(held.get(i).ownership().beginUnlock());
    }
    MultiRelease.report(outcomes);
  }

  private List<EngineLock> toUnlock() {
    List<EngineLock> without =
        members.stream().filter(member -> member.getHoldCount() == 0).toList();
    if (without.isEmpty()) {
      return members;
    }
    // After a release of unknown outcome only that is left, and this call joins it.
    List<EngineLock> releasing =
        without.stream().filter(member -> member.ownership().awaitsRelease()).toList();
    if (without.size() < members.size() || releasing.isEmpty()) {
      throw without.get(0).ownership().notHeld();
    }
    return releasing;
  }
}
