package dev.holdfast.engine;

import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.spi.ResourceId;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Tracks the holders of a client that is shutting down, and decides which to wait for and which
 * acquisitions to admit. A lease is either owned by a thread ({@code lock()}) or is a handle
 * ({@code acquire()}), which has no owner and which any thread may use. Works on snapshots of the
 * per-lock queues, so it adds no cost to lock and unlock. Thread-safe.
 */
final class Drain {

  private final Collection<LocalQueue> queues;
  // The handles that were open when the shutdown began. While one of them is open, any thread may
  // acquire other locks. A handle that is opened later lets only its own acquiring thread do so;
  // otherwise a client under load would never become idle. Written by any draining thread, but only
  // to clear it.
  private volatile List<EngineLease> initialHandles;
  // Whether the JVM is exiting because its last non-daemon thread has ended.
  private final boolean programEnded;

  Drain(Collection<LocalQueue> queues) {
    this.queues = queues;
    List<EngineLease> inUse = inUse();
    this.initialHandles = inUse.stream().filter(lease -> lease.spec().owner() == null).toList();
    this.programEnded = !inUse.isEmpty() && ShutdownHook.programEnded();
  }

  private Stream<EngineLease> leases() {
    return queues.stream().flatMap(queue -> queue.leases().stream());
  }

  /** The open leases, whose holders may still be working. */
  List<EngineLease> inUse() {
    return leases().toList();
  }

  /**
   * Returns a filter that accepts acquisitions which may be nested in a critical section. It
   * accepts every acquisition from a thread that holds a lease. Because any thread may be working
   * under a handle, it also accepts an acquisition if a handle is open on a different resource. The
   * filter acquires no mutex.
   */
  BiPredicate<ResourceId, AcquireSpec> admissionFilter() {
    Set<EngineLease> activeLeases =
        leases().filter(lease -> !lease.isAwaitingOtherLocks()).collect(Collectors.toSet());
    // By identity: a thread's hashCode may be application code, and this runs under a mutex.
    Set<Thread> holders = Collections.newSetFromMap(new IdentityHashMap<>());
    activeLeases.forEach(lease -> holders.add(lease.spec().caller()));
    List<ResourceId> openHandleResources =
        initialHandles.stream()
            .filter(activeLeases::contains)
            .map(lease -> lease.queue().resource())
            .toList();
    return (resource, spec) ->
        holders.contains(spec.caller())
            || openHandleResources.stream().anyMatch(held -> !held.equals(resource));
  }

  /**
   * Runs one step of the shutdown. Rejects the waiters that fail the {@link #admissionFilter}. If
   * the program has ended, also releases the locks of terminated threads.
   *
   * @return true if there is nothing left to wait for: no remaining lease is expected to be
   *     released by its holder
   */
  boolean advanceAndCheckDrained() {
    BiPredicate<ResourceId, AcquireSpec> admission = admissionFilter();
    queues.forEach(
        queue -> queue.rejectWaitersUnless(spec -> admission.test(queue.resource(), spec)));
    Map<Thread, Boolean> stoppedThreads = new HashMap<>();
    boolean releaseExpected = false;
    for (EngineLease lease : inUse()) {
      Thread owner = lease.spec().owner();
      if (!stoppedThreads.computeIfAbsent(lease.spec().caller(), this::hasStopped)) {
        releaseExpected |= owner == null || (owner.isAlive() && owner != Thread.currentThread());
      } else if (owner != null && !owner.isAlive()) {
        // Release only the locks of terminated threads. A handle, or a lock whose owner called
        // System.exit, may still protect work on other threads.
        release(lease);
      }
    }
    return !releaseExpected;
  }

  /** Whether a thread is stuck in {@code System.exit}, or has ended along with the program. */
  private boolean hasStopped(Thread thread) {
    return thread.isAlive() ? ShutdownHook.calledExit(thread) : programEnded;
  }

  /** From now on, only threads that hold a lease may acquire. */
  void admitHoldersOnly() {
    initialHandles = List.of();
  }

  /** Releases the locks that the calling thread owns. */
  void releaseCurrentThreadLocks() {
    leases()
        .filter(lease -> lease.spec().owner() == Thread.currentThread())
        .forEach(Drain::release);
  }

  /** Whether the store has confirmed every release and withdrawal. */
  boolean allReleasesConfirmed() {
    return queues.stream().noneMatch(LocalQueue::hasPendingRequests);
  }

  private static void release(EngineLease lease) {
    var unused = lease.queue().release(lease);
  }
}
