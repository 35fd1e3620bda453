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
 * The calling thread's ownership of a multi-lock. When the thread observes the loss of one member
 * lock, the other members are released: the thread may then skip its unlock, which would otherwise
 * leave them held indefinitely. Immutable: the state is in each member's {@link ThreadHold}.
 */
final class MultiOwnership {

  private record Member(LeaseServices client, ResourceId resource, LockMode mode) {}

  /**
   * Identifies a multi-lock by its members. Caches its hash code, because each member looks the key
   * up in a map.
   */
  private static final class Key {
    private final int hash;
    // Written by any thread, with an equal set.
    private volatile Set<Member> members;

    Key(Set<Member> members) {
      this.hash = members.hashCode();
      this.members = members;
    }

    @Override
    public int hashCode() {
      return hash;
    }

    @Override
    public boolean equals(@Nullable Object other) {
      if (other instanceof Key key && members.equals(key.members)) {
        // The lookups for the other members then compare a set with itself, in constant time.
        members = key.members;
        return true;
      }
      return false;
    }
  }

  private record MemberHold(EngineLock member, ThreadHold hold, boolean lost) {}

  private final List<EngineLock> members;
  private final Key key;

  MultiOwnership(List<EngineLock> members) {
    this.members = members;
    Set<Member> ids =
        members.stream()
            .map(member -> new Member(member.client(), member.resource(), member.mode()))
            .collect(Collectors.toSet());
    this.key = new Key(ids);
  }

  private List<MemberHold> holds() {
    List<MemberHold> holds = new ArrayList<>();
    for (EngineLock member : members) {
      ThreadHold hold = member.ownership().holdToUnlock();
      if (hold != null && !member.ownership().awaitsRelease()) {
        holds.add(new MemberHold(member, hold, member.ownership().hasEnded(hold)));
      }
    }
    return holds;
  }

  /**
   * Called before locking. Throws one exception if any member was lost and the thread has not
   * observed that loss yet.
   */
  void beforeLock() {
    List<MemberHold> holds = holds();
    MemberHold unobservedLoss = observeLosses(holds);
    if (unobservedLoss != null) {
      throw unobservedLoss.member().ownership().lossFailure(unobservedLoss.hold());
    }
    releaseRemainingMembers(holds);
  }

  /** Records that this multi-lock has locked each member once. */
  void onLocked() {
    holds().forEach(memberHold -> memberHold.hold().multiLockCounts().increment(key));
  }

  boolean observeHeld() {
    if (members.stream().allMatch(EngineLock::isHeldByCurrentThread)) {
      return true;
    }
    List<MemberHold> holds = holds();
    observeLosses(holds);
    releaseRemainingMembers(holds);
    return false;
  }

  /**
   * Marks all losses as observed. Returns the first member that was lost unexpectedly, or null. A
   * loss is expected if the thread has observed it before or the lease time has run out.
   */
  private static @Nullable MemberHold observeLosses(List<MemberHold> holds) {
    MemberHold unobservedLoss = null;
    for (MemberHold memberHold : holds) {
      if (memberHold.lost()
          && !memberHold.member().ownership().observeLoss(memberHold.hold())
          && unobservedLoss == null) {
        unobservedLoss = memberHold;
      }
    }
    return unobservedLoss;
  }

  /** When a member is first found lost, undoes this multi-lock's holds on the other members. */
  private void releaseRemainingMembers(List<MemberHold> holds) {
    boolean firstReport = false;
    for (MemberHold memberHold : holds) {
      firstReport |= memberHold.lost() && memberHold.hold().multiLockCounts().reportLoss(key);
    }
    if (!firstReport) {
      return;
    }
    for (MemberHold memberHold : holds) {
      while (!memberHold.lost()
          && isLockedByThisMultiLock(memberHold)
          && memberHold.member().getHoldCount() > 0) {
        memberHold.hold().multiLockCounts().decrement(key);
        memberHold.member().ownership().undoReentry();
      }
    }
  }

  private boolean isLockedByThisMultiLock(MemberHold memberHold) {
    return memberHold.hold().multiLockCounts().count(key) > 0;
  }

  void unlock() {
    List<MemberHold> ownHolds = holds().stream().filter(this::isLockedByThisMultiLock).toList();
    // After a loss, unlock only the holds that this multi-lock still has. The other members may
    // already be released, or be held only by an enclosing block.
    boolean lost =
        ownHolds.stream().anyMatch(MemberHold::lost)
            && members.stream().noneMatch(member -> member.ownership().awaitsRelease());
    List<EngineLock> toUnlock =
        lost ? ownHolds.stream().map(MemberHold::member).toList() : membersToUnlock();
    ownHolds.forEach(memberHold -> memberHold.hold().multiLockCounts().decrement(key));
    List<Runnable> releaseWaits = new ArrayList<>();
    for (int i = toUnlock.size() - 1; i >= 0; i--) {
      releaseWaits.add(toUnlock.get(i).ownership().beginUnlock());
    }
    MultiRelease.awaitAll(releaseWaits);
  }

  private List<EngineLock> membersToUnlock() {
    List<EngineLock> notHeld =
        members.stream().filter(member -> member.getHoldCount() == 0).toList();
    if (notHeld.isEmpty()) {
      return members;
    }
    // If an earlier unlock timed out, only its releases are outstanding, and this call waits for
    // them again.
    List<EngineLock> releasing =
        notHeld.stream().filter(member -> member.ownership().awaitsRelease()).toList();
    if (notHeld.size() < members.size() || releasing.isEmpty()) {
      throw notHeld.get(0).ownership().notHeld();
    }
    return releasing;
  }
}
