package dev.holdfast.store.ordered;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.Serial;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Grants a session's waiting requests, in queue order, when the store reports that they have become
 * holders. Each request is an entry in the store's queue for its resource.
 *
 * <p>A cached queue may not yet show that the waiter's own entry was deleted. Before granting from
 * a cache, the entry is therefore read again. That read is skipped if the entry was seen less than
 * {@link #FRESH_OBSERVATION_NANOS} ago, because the response to a new read could be just as old
 * when it arrives.
 *
 * <p>The client polls only one or two waiters per queue, so the result of each poll is used to
 * check all of the queue's waiters.
 *
 * <p>Thread-safe. All state is confined to tasks of the {@link Serial}.
 */
final class GrantTracker {
  private static final long FRESH_OBSERVATION_NANOS = Duration.ofMillis(100).toNanos();
  private static final long RETRY_NANOS = Duration.ofMillis(50).toNanos();
  // The delay before retrying a waiter whose entry was deleted. Usually the waiter's session has
  // ended, and the store reports that within this time.
  private static final long DELETED_WAITER_RETRY_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int CONFIRM_BATCH_SIZE = 100;

  /**
   * A waiting request's entry. The store call that last saw the entry ran between {@code
   * observedNanos} and {@code addedNanos}.
   */
  private record Waiter(QueueEntry entry, long observedNanos, long addedNanos) {}

  private record PendingGrant(QueueEntry entry, CompletableFuture<Long> sequence) {}

  private final EntryStore store;
  private final StoreContext context;
  private final RequestTable table;
  private final GrantSequences sequences;
  private final SessionEventDispatcher events;
  private final CallLimiter backgroundCalls;
  private final Serial serial = new Serial();
  private final Map<ResourceId, WaitQueue> queues = new HashMap<>();

  // For each waiter: whether another session has already reported that it waits behind this one.
  private final Map<RequestId, Boolean> contentionReported = new HashMap<>();

  GrantTracker(
      EntryStore store,
      StoreContext context,
      RequestTable table,
      GrantSequences sequences,
      SessionEventDispatcher events,
      CallLimiter backgroundCalls) {
    this.store = store;
    this.context = context;
    this.table = table;
    this.sequences = sequences;
    this.events = events;
    this.backgroundCalls = backgroundCalls;
  }

  /**
   * Adds a waiter. If the waiter is already registered, the call is a poll. {@code snapshot} was
   * read at or after {@code observedNanos}.
   */
  void add(ResourceId resource, QueueEntry entry, QueueSnapshot snapshot, long observedNanos) {
    serial.run(() -> {
      if (!events.hasEnded()) {
        WaitQueue queue = queues.computeIfAbsent(resource, WaitQueue::new);
        Waiter waiter = new Waiter(entry, observedNanos, context.time().nanos());
        boolean isPoll = queue.waiters.put(entry.id(), waiter) != null;
        contentionReported.putIfAbsent(entry.id(), false);
        store.watch(resource, entry, snapshot, queue);
        if (isPoll) {
          queue.checkAll(snapshot, observedNanos);
        }
        queue.notifyHolders(
            isPoll && snapshot.isUnread() ? queue.latestSnapshot : snapshot, entry, isPoll);
      }
    });
  }

  void remove(ResourceId resource, RequestId id) {
    serial.run(() -> Optional.ofNullable(queues.get(resource)).ifPresent(queue -> queue.drop(id)));
  }

  void clear() {
    serial.run(() -> List.copyOf(queues.values()).forEach(WaitQueue::dropAll));
  }

  void reportContention(RequestId id) {
    serial.run(() -> {
      contentionReported.replace(id, true);
      events.onOthersWait(id);
    });
  }

  /** The session's waiters for one resource. Discarded when the last waiter is removed. */
  private final class WaitQueue implements EntryStore.Observer {
    private final ResourceId resource;
    private final Map<RequestId, Waiter> waiters = new LinkedHashMap<>();
    private final Deque<PendingGrant> undelivered = new ArrayDeque<>();
    private final LeaseExpiry expiry = new LeaseExpiry(store, context.scheduler(), backgroundCalls);
    private QueueSnapshot latestSnapshot;
    // Whether a read is in flight to confirm that the entries about to be granted still exist.
    private boolean confirming;

    WaitQueue(ResourceId resource) {
      this.resource = resource;
      this.latestSnapshot = QueueSnapshot.unread(resource, Optional.empty());
    }

    @Override
    public void onQueue(QueueSnapshot queue, boolean upToDate) {
      serial.run(() -> {
        latestSnapshot = queue;
        grantHolders(upToDate);
        if (!waiters.isEmpty()) {
          expiry.expireHolders(queue.holders());
        }
      });
    }

    @Override
    public void onDeleted(QueueEntry waiter, QueueSnapshot queue) {
      serial.run(() -> {
        if (find(waiter) != null) {
          promptRetry(waiter, queue);
        }
      });
    }

    /**
     * Makes the lock engine resend a request, which is then enqueued again or refused. Despite its
     * name, {@code onRefused} only triggers that resend.
     */
    private void promptRetry(QueueEntry waiter, QueueSnapshot queue) {
      drop(waiter.id());
      if (queue.isUnsatisfiable(waiter.units())) {
        events.onRefused(waiter.id());
      } else {
        var _ =
            context
                .scheduler()
                .schedule(() -> events.onRefused(waiter.id()), DELETED_WAITER_RETRY_NANOS);
      }
    }

    /**
     * Checks every waiter against the result of one poll, in case the watch has missed a change.
     */
    void checkAll(QueueSnapshot snapshot, long observedNanos) {
      if (snapshot.partial()) {
        return;
      }
      Map<RequestId, Waiter> unresolved = new LinkedHashMap<>(waiters);
      for (QueueEntry entry : snapshot.waiters()) {
        if (find(entry) != null && !snapshot.isUnsatisfiable(entry.units())) {
          unresolved.remove(entry.id());
        }
      }
      for (QueueEntry entry : snapshot.holders()) {
        Waiter waiter = find(entry);
        if (waiter != null) {
          unresolved.remove(entry.id());
          if (!confirming) {
            grant(waiter.entry(), snapshot);
          }
        }
      }
      for (Waiter waiter : unresolved.values()) {
        // A waiter that was added after the poll began may be too new for the snapshot.
        if (waiter.addedNanos() - observedNanos < 0) {
          promptRetry(waiter.entry(), snapshot);
        }
      }
    }

    /**
     * Notifies a lock's holders of contention. For each holder, the first waiter from a different
     * session is responsible: it notifies when it is added, and again on each poll.
     */
    void notifyHolders(QueueSnapshot queue, QueueEntry added, boolean isPoll) {
      if (resource.kind() == ResourceKind.LOCK && store.notifiesHolders()) {
        for (QueueEntry holder : queue.holders()) {
          QueueEntry first = queue.firstWaiterOfOtherSession(holder.session());
          if (first != null
              && (isPoll ? waiters.containsKey(first.id()) : first.id().equals(added.id()))) {
            store.notifyHolder(resource, holder);
          }
        }
      }
    }

    private @Nullable Waiter find(QueueEntry entry) {
      Waiter waiter = waiters.get(entry.id());
      return waiter != null && waiter.entry().isSame(entry) ? waiter : null;
    }

    private void grantHolders(boolean upToDate) {
      if (confirming) {
        return;
      }
      List<QueueEntry> unconfirmed = new ArrayList<>();
      for (QueueEntry holder : latestSnapshot.holders()) {
        Waiter waiter = find(holder);
        if (waiter == null) {
          continue;
        }
        boolean fresh =
            upToDate || context.time().nanos() - waiter.observedNanos() < FRESH_OBSERVATION_NANOS;
        if (fresh && unconfirmed.isEmpty()) {
          grant(waiter.entry(), latestSnapshot);
        } else if (unconfirmed.size() < CONFIRM_BATCH_SIZE) {
          unconfirmed.add(waiter.entry());
        }
      }
      if (!unconfirmed.isEmpty()) {
        confirming = true;
        var _ =
            backgroundCalls
                .submit(() -> store.missing(unconfirmed, store.deadline()))
                .whenComplete((missing, failure) ->
                    serial.run(() ->
                        onConfirmed(
                            unconfirmed,
                            SessionGoneException.isCauseOf(failure) ? unconfirmed : missing)));
      }
    }

    /** Handles the confirming read; {@code missing} is null if the read failed. */
    private void onConfirmed(List<QueueEntry> entries, @Nullable List<QueueEntry> missing) {
      confirming = false;
      if (missing == null) {
        var _ =
            context.scheduler().schedule(() -> serial.run(() -> grantHolders(false)), RETRY_NANOS);
        return;
      }
      for (QueueEntry entry : entries) {
        if (find(entry) != null) {
          if (missing.contains(entry)) {
            promptRetry(entry, latestSnapshot);
          } else {
            grant(entry, latestSnapshot);
          }
        }
      }
      grantHolders(false);
    }

    private void grant(QueueEntry entry, QueueSnapshot queue) {
      boolean contended =
          !store.notifiesHolders()
              || queue.isContended(store.session())
              || contentionReported.getOrDefault(entry.id(), false);
      drop(entry.id());
      if (!table.markGranted(entry)) {
        return;
      }
      CompletableFuture<Long> sequence =
          sequences.of(
              resource, entry, Optional.empty(), queue.holds(entry.id()) ? queue.revision() : 0);
      if (sequence.isDone() && undelivered.isEmpty()) {
        var _ = sequence.whenComplete((number, failure) -> deliver(entry, number, contended));
        return;
      }
      // A waiter may announce itself while the sequence is being assigned.
      contentionReported.put(entry.id(), contended);
      undelivered.add(new PendingGrant(entry, sequence));
      var _ = sequence.whenComplete((number, failure) -> serial.run(this::deliverInOrder));
    }

    /** Sequences are assigned in any order, but grants are reported in the order of the queue. */
    private void deliverInOrder() {
      while (!undelivered.isEmpty() && undelivered.element().sequence().isDone()) {
        PendingGrant next = undelivered.remove();
        boolean contended = !Boolean.FALSE.equals(contentionReported.remove(next.entry().id()));
        var _ =
            next.sequence()
                .whenComplete((number, failure) -> deliver(next.entry(), number, contended));
      }
    }

    /** Reports a grant. If it has no sequence, the resent request tries again or fails. */
    private void deliver(QueueEntry entry, @Nullable Long sequence, boolean contended) {
      if (sequence == null) {
        events.onRefused(entry.id());
      } else if (table.grantedEntry(entry.id()).filter(entry::isSame).isPresent()) {
        events.onGrant(entry.id(), resource, new Grant(sequence, contended));
      }
    }

    void drop(RequestId id) {
      Waiter waiter = waiters.remove(id);
      if (waiter != null) {
        contentionReported.remove(id);
        store.unwatch(resource, waiter.entry());
      }
      if (waiters.isEmpty()) {
        expiry.cancelAll();
        queues.remove(resource, this);
      }
    }

    void dropAll() {
      List.copyOf(waiters.keySet()).forEach(this::drop);
    }
  }
}
