package dev.holdfast.engine.queue;

import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Collects the leases and waiters that began before a given time. Confined to one thread. */
public final class QueueSample {
  /** Bounds the time for which a queue's mutex is held. */
  private static final int PER_MODE_MAX = 1_000;

  /**
   * A valid lease.
   *
   * @param stored whether the store's own record has its thread, note and token
   * @param wanted whether another thread or client is known to have waited for its lock
   */
  public record Held(EngineLease lease, boolean stored, boolean wanted) {
    /** Whether {@link #wanted} reflects other clients that queue for the lock. */
    public boolean learnsOfWaiters() {
      return notifiesHolder(lease);
    }

    /** The note, in the form that the store would have. */
    public String note() {
      return lease
          .spec()
          .toRequest(lease.request().id(), lease.queue().resource(), Optional.empty())
          .note();
    }
  }

  /**
   * A waiter.
   *
   * @param request the id of its store request; empty if it expects a local handoff
   * @param sharers how many waiters share that request, including this one
   * @param rank how many sampled waiters of its queue and mode precede it
   * @param stored whether the store's own record describes exactly this waiter
   */
  public record Waiting(
      LocalQueue queue,
      AcquireSpec spec,
      boolean blocksCaller,
      String request,
      int sharers,
      int rank,
      boolean stored) {}

  private final long nowNanos;
  private final long ageNanos;
  private final List<Held> held = new ArrayList<>();
  private final List<Waiting> waiting = new ArrayList<>();
  private int examined;
  private boolean truncated;

  public QueueSample(long nowNanos, long ageNanos) {
    this.nowNanos = nowNanos;
    this.ageNanos = ageNanos;
  }

  public List<Held> held() {
    return held;
  }

  public List<Waiting> waiting() {
    return waiting;
  }

  /** The work so far, as the number of queues, leases and waiters examined. */
  public int examined() {
    return examined;
  }

  /** Whether old leases or waiters of one lock may be missing. */
  public boolean isTruncated() {
    return truncated;
  }

  public void add(LocalQueue queue) {
    examined++;
    // Every caller of a semaphore has its own request, and permits have no owner.
    if (queue.resource().kind() == ResourceKind.LOCK) {
      var _ =
          queue.read(() -> {
            // Every scan visits every held lock, so it must not rebuild a dropped state.
            EngineLease soleLease = queue.soleLease();
            if (soleLease != null) {
              addLease(soleLease, /* hasLocalWaiters= */ false);
            } else {
              addState(queue.lockState());
            }
            return true;
          });
    }
  }

  private void addState(LockState state) {
    boolean hasLocalWaiters = state.waiterCount() > 0;
    EngineLease writer = state.exclusive().current();
    if (writer != null) {
      addLease(writer, hasLocalWaiters);
    }
    if (state.isSharedHeld()) {
      int before = held.size();
      state.shared().leases().limit(PER_MODE_MAX).forEach(it -> addLease(it, hasLocalWaiters));
      truncated |= held.size() - before == PER_MODE_MAX;
    }
    if (!state.exclusive().waiters.isEmpty()) {
      addWaiters(state.exclusive());
    }
    if (state.waiterCount() > state.exclusive().waiters.size()) {
      addWaiters(state.shared());
    }
  }

  private void addLease(EngineLease lease, boolean hasLocalWaiters) {
    examined++;
    if (nowNanos - lease.acquiredNanos() >= ageNanos && lease.remainingNanos(nowNanos) > 0) {
      held.add(
          new Held(
              lease,
              lease.handoffs() == 0 && lease.spec().equals(lease.request().spec()),
              (lease.request().budget().waiterReported() && notifiesHolder(lease))
                  || hasLocalWaiters));
    }
  }

  /** If not, the store marks every grant as contended. */
  private static boolean notifiesHolder(EngineLease lease) {
    return lease.queue().context().store().notifiesHolders()
        && !lease.request().session().store().assumesWaiters();
  }

  private void addWaiters(ModeState mode) {
    int rank = 0;
    for (Waiter waiter : mode.waiters.stream().limit(PER_MODE_MAX).toList()) {
      examined++;
      AcquireSpec spec = waiter.spec();
      if (!waiter.cannotWaitLonger() && nowNanos - spec.startNanos() >= ageNanos) {
        StoreRequest request = mode.waiters.requestOf(waiter);
        int sharers = waiter.dedicatedRequest() == null ? mode.waiters.coalescedCount() : 1;
        String id = request == null ? "" : request.id().value();
        boolean stored = sharers == 1 && request != null && spec.equals(request.spec());
        waiting.add(
            new Waiting(mode.queue, spec, waiter.blocksCaller(), id, sharers, rank++, stored));
      }
    }
    truncated |= rank == PER_MODE_MAX;
  }
}
