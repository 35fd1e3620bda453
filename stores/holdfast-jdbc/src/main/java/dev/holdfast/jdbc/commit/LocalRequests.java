package dev.holdfast.jdbc.commit;

import static java.util.stream.Collectors.toCollection;
import static java.util.stream.Collectors.toSet;

import dev.holdfast.jdbc.state.Cleanup;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.LatchRules;
import dev.holdfast.jdbc.state.LockRules;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.ReclaimRules;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.store.support.ReclaimingListener;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Tracks this client's requests in one row, and what has been reported about each to the
 * <i>engine</i>, the store-independent part of the client. Comparing that with a newly committed
 * row yields the events to deliver, such as a grant or a loss. Confined to the {@link Committer}'s
 * thread.
 *
 * <p>A request is recorded before the write that creates it is sent. If a local session's entry has
 * no recorded request, it is therefore an <i>orphan</i> that nobody will release. Either a failover
 * has lost its release, or it is a latch subscription whose end was already delivered.
 */
final class LocalRequests {

  /** The value of {@code sequence} until the engine has received the result of the request. */
  private static final long RESULT_PENDING = -1;

  private static final class TrackedRequest {
    final LocalSession session;

    /** The grant's sequence number, as reported to the engine; 0 if the request waits. */
    long sequence = RESULT_PENDING;

    /**
     * The latest end of the lease time that the grant was seen to have; 0 for none. The engine has
     * its own timer, so no loss is reported after this time.
     */
    long deadline;

    /** Whether a release may have been written, after which no event is due. */
    boolean releasing;

    boolean waitersReported;

    /** The lowest number of units (permits or lock shares) that the grant was seen to hold. */
    int units = Request.ALL;

    /** The grant's entry, as it was last seen with all its changes; null while there is none. */
    @Nullable Entry grant;

    /** Whether the row lacks the grant after a promotion, and the next write can restore it. */
    boolean reclaiming;

    TrackedRequest(LocalSession session) {
      this.session = session;
    }

    /**
     * Whether the entry still belongs to this request and, if a grant was reported, to that grant.
     */
    boolean matches(Entry entry) {
      return entry.session().equals(session.id())
          && !entry.released()
          && (sequence <= 0 || sequence == entry.sequence());
    }

    /**
     * Whether changes must be reported as events, because no call is pending that would report
     * them.
     */
    boolean needsEvents() {
      return !releasing && sequence != RESULT_PENDING;
    }
  }

  private final Map<RequestId, TrackedRequest> requests = new LinkedHashMap<>(2);
  private final Map<String, LocalSession> sessions;

  /** Whether any request was reclaiming in the last committed row. */
  private boolean isReclaiming;

  /** The argument is the committer's live map of open sessions. */
  LocalRequests(Map<String, LocalSession> sessions) {
    this.sessions = sessions;
  }

  boolean isEmpty() {
    return requests.isEmpty();
  }

  /**
   * Returns the queue position, from 1, of this client's first waiter; for a latch, its remaining
   * count. Returns 0 if this client has no waiter in the row.
   */
  int firstWaitingPosition(Row row) {
    int position = 0;
    for (Entry entry : row.entries()) {
      position += entry.granted() ? 0 : 1;
      if (!entry.granted() && requests.containsKey(entry.id())) {
        return row.key().isLatch()
            ? (int) Math.max(1, Math.min(Integer.MAX_VALUE, LatchRules.countOf(row)))
            : position;
      }
    }
    return 0;
  }

  /**
   * Whether the row has orphans, or a failover has undone a grant, a partial release or an
   * extension.
   */
  boolean needsRepair(Row row) {
    return !orphansIn(row).isEmpty()
        || isReclaiming
        || row.entries().stream()
            .anyMatch(entry -> hasLostPartialRelease(entry) || hasLostExtension(entry));
  }

  /**
   * Repeats, on {@code edited}, the grants, releases and extensions that are missing from the row.
   */
  void repair(Row row, MutableRow edited) {
    orphansIn(row).forEach(edited::endLease);
    for (TrackedRequest request : requests.values()) {
      if (request.reclaiming && edited.isPaused()) {
        ReclaimRules.reclaim(edited, Objects.requireNonNull(request.grant));
      }
    }
    for (Entry entry : row.entries()) {
      if (hasLostPartialRelease(entry)) {
        LockRules.shrink(
            edited, entry.id(), Objects.requireNonNull(requests.get(entry.id())).units);
      }
      if (hasLostExtension(entry)) {
        LockRules.restoreDeadline(
            edited, entry.id(), Objects.requireNonNull(requests.get(entry.id())).deadline);
      }
    }
    Cleanup.apply(edited);
  }

  private boolean hasLostPartialRelease(Entry entry) {
    TrackedRequest request = requests.get(entry.id());
    return request != null
        && request.matches(entry)
        && entry.granted()
        && entry.units() > request.units;
  }

  private boolean hasLostExtension(Entry entry) {
    TrackedRequest request = requests.get(entry.id());
    return request != null
        && request.matches(entry)
        && request.sequence == entry.sequence()
        && entry.deadline() != 0
        && entry.deadline() < request.deadline;
  }

  private List<Entry> orphansIn(Row row) {
    return row.entries().stream()
        .filter(entry -> row.key().isResource() && !entry.released())
        .filter(entry -> sessions.containsKey(entry.session()) && !requests.containsKey(entry.id()))
        .toList();
  }

  /** Records the requests that a write creates or releases, before the write is sent. */
  void beforeWrite(MutableRow edited, Row next) {
    for (Entry entry : next.entries()) {
      LocalSession session = sessions.get(entry.session());
      TrackedRequest request = requests.get(entry.id());
      if (session != null
          && edited.reportedSequences().containsKey(entry.id())
          && (request == null || !request.session.equals(session))) {
        requests.put(entry.id(), new TrackedRequest(session));
      }
    }
    markReleasing(edited.releasedRequests());
  }

  /** Records that a write may release these requests, so that their absence is not a loss. */
  void markReleasing(Set<RequestId> ids) {
    for (RequestId id : ids) {
      TrackedRequest request = requests.get(id);
      if (request != null) {
        request.releasing = true;
      }
    }
  }

  /** Records the results of the calls, once the edited row is written or needs no write. */
  void recordResults(MutableRow edited) {
    edited
        .reportedSequences()
        .forEach((id, sequence) -> {
          TrackedRequest request = requests.get(id);
          if (request != null) {
            request.units = request.sequence == sequence ? request.units : Request.ALL;
            request.sequence = sequence;
            request.releasing = edited.releasedRequests().contains(id);
          }
        });
  }

  /**
   * Makes the next committed row notify holders of waiters again, even if they were notified
   * before.
   */
  void resetWaiterReports() {
    requests.values().forEach(request -> request.waitersReported = false);
  }

  void removeSession(LocalSession session) {
    requests.values().removeIf(request -> request.session.equals(session));
    isReclaiming &= requests.values().stream().anyMatch(request -> request.reclaiming);
  }

  /**
   * Delivers the events of a committed row, in queue order.
   *
   * @param inDoubt whether an earlier write may still be applied
   * @param now the server's time
   * @param listening whether this client is notified of later waiters
   * @param paused whether grants are paused after a promotion
   */
  void onCommitted(
      Row previous, Row row, boolean inDoubt, long now, boolean listening, boolean paused) {
    isReclaiming = false;
    if (requests.isEmpty()) {
      return;
    }
    Set<RequestId> absent = new LinkedHashSet<>(requests.keySet());
    Map<String, Boolean> othersWaitBySession = new HashMap<>();
    Set<RequestId> promptedToResend = waitersToPrompt(previous, row);
    Set<String> sessionsPromptedToResend = new HashSet<>();
    for (Entry entry : row.entries()) {
      TrackedRequest request = requests.get(entry.id());
      if (request == null || !request.matches(entry)) {
        continue;
      }
      if (!hasLostExtension(entry)) {
        request.deadline = entry.deadline();
      } else if (entry.isPastDeadline(now)) {
        // Too late to repeat the extension, so the lease is lost.
        continue;
      }
      absent.remove(entry.id());
      request.units = entry.granted() ? Math.min(request.units, entry.units()) : request.units;
      rememberGrant(request, entry);
      if (row.key().isLatch()) {
        reportLatchEnd(request, entry);
      } else if (request.needsEvents() && entry.granted()) {
        boolean othersWait =
            othersWaitBySession.computeIfAbsent(entry.session(), row::hasWaiterOtherThan);
        reportGrant(request, entry, row.key(), othersWait, listening);
      } else if (request.needsEvents()
          && promptedToResend.contains(entry.id())
          && sessionsPromptedToResend.add(entry.session())) {
        // Despite its name, onRefused only makes the engine resend the request.
        request.session.events().onRefused(entry.id());
      }
    }
    for (RequestId id : absent) {
      TrackedRequest request = Objects.requireNonNull(requests.get(id));
      request.reclaiming =
          paused
              && !request.releasing
              && request.sequence > 0
              && request.grant != null
              && ReclaimRules.isReclaimable(row, request.grant, now);
      isReclaiming |= request.reclaiming;
      if (!request.reclaiming) {
        onAbsent(id, inDoubt, now);
      }
    }
  }

  private void rememberGrant(TrackedRequest request, Entry entry) {
    if (!hasLostPartialRelease(entry) && !hasLostExtension(entry)) {
      request.grant = entry.granted() ? entry : null;
    }
    if (request.reclaiming) {
      request.reclaiming = false;
      request
          .session
          .events()
          .forward(listener -> ReclaimingListener.of(listener).onReclaimed(entry.id()));
    }
  }

  /**
   * Returns the waiters that should resend their requests because entries were released but not
   * removed. All must learn when a minimum hold ends. For a mere mark, the first waiter's write
   * suffices to remove the entry.
   */
  private static Set<RequestId> waitersToPrompt(Row previous, Row row) {
    if (row.entries().size() < 2) {
      return Set.of();
    }
    Set<Entry> released =
        row.entries().stream().filter(Entry::released).collect(toCollection(HashSet::new));
    previous.entries().stream().filter(Entry::released).forEach(released::remove);
    boolean minimumHoldStarted = released.stream().anyMatch(entry -> entry.holdUntil() != 0);
    return row.entries().stream()
        .filter(entry -> !entry.granted() && !entry.released())
        .limit(minimumHoldStarted ? Long.MAX_VALUE : Math.min(1, released.size()))
        .map(Entry::id)
        .collect(toSet());
  }

  private void reportLatchEnd(TrackedRequest request, Entry entry) {
    LatchRules.endOf(entry)
        .ifPresent(end -> {
          requests.remove(entry.id());
          request.session.events().onLatchEnded(entry.id(), LatchRules.roundOf(entry), end);
        });
  }

  private static void reportGrant(
      TrackedRequest request, Entry entry, RowKey key, boolean othersWait, boolean listening) {
    if (request.sequence == 0) {
      request.sequence = entry.sequence();
      Grant grant = new Grant(entry.sequence(), othersWait || !listening);
      request.session.events().onGrant(entry.id(), key.resource(), grant);
    } else if (key.isLock() && othersWait && !request.waitersReported) {
      request.session.events().onOthersWait(entry.id());
    }
    request.waitersReported = othersWait;
  }

  private void onAbsent(RequestId id, boolean inDoubt, long now) {
    TrackedRequest request = Objects.requireNonNull(requests.get(id));
    boolean absenceExpected = !request.needsEvents();
    if (absenceExpected && inDoubt) {
      return;
    }
    requests.remove(id);
    if (!absenceExpected && request.sequence == 0) {
      // The waiter was removed. This event makes the engine resend its request.
      request.session.events().onRefused(id);
    } else if (!absenceExpected && (request.deadline == 0 || request.deadline > now)) {
      request.session.events().onMissing(Set.of(id));
    }
  }
}
