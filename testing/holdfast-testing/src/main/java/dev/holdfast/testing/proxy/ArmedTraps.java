package dev.holdfast.testing.proxy;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.ReentrantLock;
import org.jspecify.annotations.Nullable;

/**
 * The one-shot faults ({@link FaultTrap}) of a proxy that are waiting for a matching message.
 * Thread-safe.
 */
final class ArmedTraps {

  private static final Set<FaultTrap.Action> REQUEST_ACTIONS =
      Set.of(
          FaultTrap.Action.DROP_REQUEST,
          FaultTrap.Action.HOLD_REQUEST,
          FaultTrap.Action.CUT_AFTER_REQUEST);

  private final ReentrantLock lock = new ReentrantLock();

  /** Guarded by the lock, in order of arming. */
  private final List<FaultTrap> armed = new ArrayList<>();

  private final Map<FaultTrap, HeldRequest> held = new ConcurrentHashMap<>();

  FaultTrap arm(FaultTrap trap) {
    lock.lock();
    try {
      armed.add(trap);
      return trap;
    } finally {
      lock.unlock();
    }
  }

  HeldRequest armHoldRequestTrap(MessageMatcher matcher) {
    FaultTrap trap = new FaultTrap(FaultTrap.Action.HOLD_REQUEST, matcher, AfterDrop.SILENCE);
    HeldRequest request = new HeldRequest(trap);
    held.put(trap, request);
    arm(trap);
    return request;
  }

  HeldRequest heldRequestOf(FaultTrap trap) {
    return Objects.requireNonNull(held.get(trap), "the trap has no held request");
  }

  Optional<FaultTrap> onRequest(ProxiedRequest request) {
    return selectTrapToTrigger(REQUEST_ACTIONS, request);
  }

  Optional<FaultTrap> onReply(ProxiedRequest request) {
    return selectTrapToTrigger(Set.of(FaultTrap.Action.DROP_REPLY), request);
  }

  Optional<FaultTrap> onPush() {
    return selectTrapToTrigger(Set.of(FaultTrap.Action.DROP_PUSH), null);
  }

  /**
   * Counts a message against every matching trap, then removes and returns the first trap that has
   * reached its target count.
   */
  private Optional<FaultTrap> selectTrapToTrigger(
      Set<FaultTrap.Action> actions, @Nullable ProxiedRequest request) {
    lock.lock();
    try {
      @Nullable FaultTrap selected = null;
      for (FaultTrap trap : armed) {
        if (actions.contains(trap.action()) && trap.countMessage(request) && selected == null) {
          selected = trap;
        }
      }
      if (selected != null) {
        armed.remove(selected);
      }
      return Optional.ofNullable(selected);
    } finally {
      lock.unlock();
    }
  }

  /** Removes all traps that have not been triggered. */
  void disarm() {
    lock.lock();
    try {
      armed.clear();
    } finally {
      lock.unlock();
    }
  }

  /** Discards all held requests, which unblocks their writer threads. */
  void discardHeld() {
    held.values().forEach(HeldRequest::discard);
  }
}
