package dev.holdfast.engine;

import dev.holdfast.engine.partition.Members;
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
import java.util.function.Predicate;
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
  private final Members groupMembers;
  // The threads that have called close(), and so need no further lock. Written under this
  // object's monitor. By identity, for the same reason as in admissionFilter().
  private volatile Set<Thread> closers = threadSet();
  // The handles that were open when the shutdown began. While one of them is open, any thread may
  // acquire other locks. A handle that is opened later lets only its own acquiring thread do so;
  // otherwise a client under load would never become idle. Written by any draining thread, but only
  // to clear it.
  private volatile List<EngineLease> initialHandles;
  // Whether the JVM is exiting because its last non-daemon thread has ended. Written by any
  // draining thread, but only to set it.
  private volatile boolean programEnded;

  Drain(Collection<LocalQueue> queues, Members groupMembers) {
    this.queues = queues;
    this.groupMembers = groupMembers;
    this.initialHandles = leases().filter(lease -> lease.spec().owner() == null).toList();
  }

  /** Called by each draining thread, because the program may end during an earlier drain. */
  void checkProgramEnd() {
    if (leases().findAny().isPresent() && ShutdownHook.programEnded()) {
      programEnded = true;
    }
  }

  private static Set<Thread> threadSet() {
    return Collections.newSetFromMap(new IdentityHashMap<>());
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
   * under a handle, it also accepts an acquisition if a handle is open on a different resource. It
   * accepts nothing from a thread that has called {@code close()}, and acquires no mutex.
   */
  BiPredicate<ResourceId, AcquireSpec> admissionFilter() {
    Set<EngineLease> activeLeases =
        leases().filter(lease -> !lease.isAwaitingOtherLocks()).collect(Collectors.toSet());
    // By identity: a thread's hashCode may be application code, and this runs under a mutex.
    Set<Thread> holders = threadSet();
    activeLeases.forEach(lease -> holders.add(lease.spec().caller()));
    List<ResourceId> openHandleResources =
        initialHandles.stream()
            .filter(activeLeases::contains)
            .map(lease -> lease.queue().resource())
            .toList();
    return (resource, spec) ->
        !closers.contains(spec.caller())
            && (holders.contains(spec.caller())
                || openHandleResources.stream().anyMatch(held -> !held.equals(resource)));
  }

  /**
   * Runs one step of the shutdown. Rejects the waiters that fail the {@link #admissionFilter}. If
   * the program has ended or the client is being closed, also releases the locks of terminated
   * threads.
   *
   * @return true if there is nothing left to wait for: no remaining lease is expected to be
   *     released by its holder
   */
  boolean advanceAndCheckDrained() {
    return advanceAndCheckDrained(lease -> true);
  }

  /** Like {@link #advanceAndCheckDrained()}, but does not wait for {@link #leasesOfClosers}. */
  boolean advanceAndCheckOthersDrained() {
    return advanceAndCheckDrained(endsWithCloser().negate());
  }

  /**
   * The open handles that threads had acquired before they called {@code close()}. Such a thread
   * may close them later, or never, or have passed them to other threads.
   */
  List<EngineLease> leasesOfClosers() {
    return leases().filter(endsWithCloser()).toList();
  }

  private Predicate<EngineLease> endsWithCloser() {
    Set<Thread> closing = closers;
    Set<String> memberLocks = groupMembers.memberLocksOfWorkers(closing);
    return lease ->
        !lease.isAwaitingOtherLocks()
            && (closing.contains(lease.spec().caller())
                || memberLocks.contains(lease.queue().resource().name()));
  }

  private boolean advanceAndCheckDrained(Predicate<EngineLease> awaited) {
    rejectWaiters();
    Map<Thread, Boolean> stoppedThreads = new HashMap<>();
    boolean releaseExpected = false;
    for (EngineLease lease : inUse()) {
      Thread owner = lease.spec().owner();
      if (owner != null && !owner.isAlive() && !closers.isEmpty()) {
        release(lease);
      } else if (!stoppedThreads.computeIfAbsent(lease.spec().caller(), this::hasStopped)) {
        releaseExpected |=
            awaited.test(lease)
                && (owner == null || (owner.isAlive() && owner != Thread.currentThread()));
      } else if (owner != null && !owner.isAlive()) {
        // Release only the locks of terminated threads. A handle, or a lock whose owner called
        // System.exit, may still protect work on other threads.
        release(lease);
      }
    }
    return !releaseExpected;
  }

  private void rejectWaiters() {
    BiPredicate<ResourceId, AcquireSpec> admission = admissionFilter();
    queues.forEach(
        queue -> queue.rejectWaitersUnless(spec -> admission.test(queue.resource(), spec)));
  }

  /** Whether a thread is stuck in {@code System.exit}, or has ended along with the program. */
  private boolean hasStopped(Thread thread) {
    return thread.isAlive() ? ShutdownHook.calledExit(thread) : programEnded;
  }

  /** From now on, only threads that hold a lease may acquire. */
  void admitHoldersOnly() {
    initialHandles = List.of();
  }

  /**
   * Records that the calling thread closes the client, and releases the leases that it owns. Its
   * other handles stay held, because it may have passed them to other threads.
   */
  void addCloser() {
    synchronized (this) {
      Set<Thread> next = threadSet();
      next.addAll(closers);
      next.add(Thread.currentThread());
      closers = next;
    }
    // First, or a release would hand its lock to a waiter, whose work would then be awaited.
    rejectWaiters();
    Thread closer = Thread.currentThread();
    // A worker also owns its partition, which it keeps until it returns.
    boolean isWorker = !groupMembers.memberLocksOfWorkers(Set.of(closer)).isEmpty();
    inUse().stream()
        .filter(it -> it.spec().caller() == closer)
        .filter(it -> isWorker ? it.spec().owner() != null : it.isThreadOwned())
        .forEach(Drain::release);
  }

  /** Whether the store has confirmed every release and withdrawal. */
  boolean allReleasesConfirmed() {
    return queues.stream().noneMatch(LocalQueue::hasPendingRequests);
  }

  private static void release(EngineLease lease) {
    var _ = lease.queue().release(lease);
  }
}
