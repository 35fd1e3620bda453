package dev.holdfast.memory.model;

import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.SettleAnswer;
import dev.holdfast.spi.ShrinkAnswer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The sessions, locks, semaphores and latches of the in-memory store: the reference model that
 * other stores are compared with. Each command (a public method) checks its session in the {@link
 * SessionTable}, then acts on the {@link LockTable} or {@link LatchTable}. Each grant gets an
 * increasing <i>sequence</i> number, from which its fencing tokens are derived.
 *
 * <p>Not thread-safe. A command executes atomically at the given {@link Moment}, and time never
 * runs backwards. All commands except {@link #open} and {@link #close} are idempotent.
 *
 * <p>The model has no clock or timer. Any command removes expired sessions. A lock that such a
 * session held passes to the next waiter only at the next command on that lock, usually a waiter's
 * poll. Unlike a shared server, the model does not limit the work of one command.
 */
public final class LockSpace {

  private static final int PAGE_SIZE = 100;

  private final SessionNotifier notifier;
  private final GrantPolicy policy;
  private final SessionTable sessions = new SessionTable(this::removeRequests);
  private final LockTable locks;
  private final LatchTable latches;

  /** Creates an empty model. The notifier is called synchronously, during commands. */
  public LockSpace(SessionNotifier notifier) {
    this.notifier = notifier;
    this.policy = new GrantPolicy(notifier);
    this.locks = new LockTable(notifier, policy);
    this.latches = new LatchTable(notifier);
  }

  /** Opens a session. The id must not be in use. */
  public void open(Moment now, String id, Duration ttl, ClientInfo clientInfo) {
    sessions.open(now, id, ttl, clientInfo);
  }

  public long highestSequence(Moment now) {
    return policy.highestSequence(now);
  }

  /** Makes later grants exceed the floor. */
  public void raiseSequences(long floor) {
    policy.raiseSequences(floor);
  }

  /** Extends a live session; never creates one. */
  public RenewAnswer renew(Moment now, String sessionId) {
    SessionRecord session = sessions.findLive(now, sessionId);
    if (session == null) {
      return RenewAnswer.GONE;
    }
    session.extend(now);
    session.revocations.values().forEach(revocation -> notifier.revoked(sessionId, revocation));
    return RenewAnswer.RENEWED;
  }

  public void publishActivity(Moment now, String sessionId, String report) {
    SessionRecord session = sessions.findLive(now, sessionId);
    if (session != null) {
      session.activity = report;
    }
  }

  public List<String> readActivity(Moment now, int limit) {
    sessions.expire(now);
    return sessions.all().stream()
        .map(session -> session.activity)
        .filter(report -> !report.isEmpty())
        .limit(limit)
        .toList();
  }

  /**
   * Takes the requests that the client believes are granted, and returns the ids of those that are
   * not.
   */
  public Set<RequestId> findMissing(Moment now, List<Known> held) {
    sessions.expire(now);
    Set<RequestId> missing = new LinkedHashSet<>();
    for (Known request : held) {
      LockRecord lock = locks.get(request.resource());
      if (lock == null || lock.holder(request.id()) == null) {
        missing.add(request.id());
      }
    }
    return missing;
  }

  /**
   * Requests units of a lock or semaphore, or repeats a request.
   *
   * @param highestSeenSequence the highest sequence that the calling client has seen
   * @throws IllegalStateException if the sequences are exhausted; nothing was changed
   */
  public RequestAnswer request(
      Moment now, String sessionId, long highestSeenSequence, Request request) {
    SessionRecord session = sessions.findLive(now, sessionId);
    if (session == null) {
      return new RequestAnswer.Gone();
    }
    return locks.request(now, session, highestSeenSequence, request);
  }

  /**
   * Requests several locks in order, without waiting: see {@code StoreSession.requestTogether}.
   *
   * @param highestSeenSequence the highest sequence that the calling client has seen
   */
  public List<RequestAnswer> requestBatch(
      Moment now,
      String sessionId,
      long highestSeenSequence,
      List<Request> requests,
      boolean allOrNone) {
    List<RequestAnswer> answers = new ArrayList<>();
    // Dry run: if one request would fail, refuse it and all before it.
    if (allOrNone) {
      for (Request request : requests) {
        answers.add(new RequestAnswer.Refused());
        if (!wouldBeGranted(now, sessionId, highestSeenSequence, request)) {
          return answers;
        }
      }
      answers.clear();
    }
    for (Request request : requests) {
      RequestAnswer answer = request(now, sessionId, highestSeenSequence, request);
      answers.add(answer);
      if (!(answer instanceof RequestAnswer.Granted)) {
        break;
      }
    }
    return answers;
  }

  private boolean wouldBeGranted(
      Moment now, String sessionId, long highestSeenSequence, Request request) {
    LockRecord lock =
        sessions.findLive(now, sessionId) == null ? null : locks.get(request.resource());
    if (lock == null) {
      return request.resource().kind() == ResourceKind.LOCK;
    }
    return locks.wouldBeGranted(now, highestSeenSequence, lock, request);
  }

  /** Removes a waiting or granted request, and grants the freed units to waiters. */
  public ReleaseAnswer release(
      Moment now, String sessionId, long highestSeenSequence, ResourceId resource, RequestId id) {
    boolean alive = sessions.findLive(now, sessionId) != null;
    if (resource.kind() == ResourceKind.LATCH) {
      boolean unsubscribed = alive && latches.unsubscribe(resource, id);
      return new ReleaseAnswer(
          unsubscribed ? Outcome.RELEASED : alive ? Outcome.NOT_HOLDING : Outcome.GONE, false);
    }
    return locks.release(now, alive, highestSeenSequence, resource, id);
  }

  /** Sets, replaces or removes the minimum hold time of a granted request. */
  public HoldAnswer holdAtLeast(
      Moment now, String sessionId, ResourceId resource, RequestId id, Duration minimum) {
    RequestRecord holder = holder(now, sessionId, resource, id);
    if (holder == null) {
      return HoldAnswer.NOT_HOLDING;
    }
    return locks.holdAtLeast(now, holder, minimum);
  }

  /**
   * Executes or repeats a latch request.
   *
   * @param highestSeenSequence the highest sequence or round number that the calling client has
   *     seen
   * @throws IllegalStateException if the sequences are exhausted; nothing was changed
   */
  public LatchAnswer latch(
      Moment now, String sessionId, long highestSeenSequence, LatchRequest request) {
    SessionRecord session = sessions.findLive(now, sessionId);
    return session == null
        ? new LatchAnswer.Gone()
        : latches.execute(
            now, session, () -> policy.allocateSequence(now, highestSeenSequence), request);
  }

  /** Starts the lease time of a granted request, unless it already has one. */
  public SettleAnswer startLeaseTime(
      Moment now, String sessionId, ResourceId resource, RequestId id, Duration leaseTime) {
    RequestRecord holder = holder(now, sessionId, resource, id);
    if (holder == null) {
      return SettleAnswer.NOT_HOLDING;
    }
    holder.startLeaseTime(now, leaseTime);
    return SettleAnswer.SETTLED;
  }

  /** Makes the lease time of a granted request last at least this long from now. */
  public HoldAnswer extendLeaseTime(
      Moment now, String sessionId, ResourceId resource, RequestId id, Duration leaseTime) {
    RequestRecord holder = holder(now, sessionId, resource, id);
    if (holder == null) {
      return HoldAnswer.NOT_HOLDING;
    }
    holder.extendLeaseTime(now, leaseTime);
    return HoldAnswer.STORED;
  }

  /** Reduces the units of a granted request, and grants the freed ones to waiters. */
  public ShrinkAnswer shrink(
      Moment now,
      String sessionId,
      long highestSeenSequence,
      ResourceId resource,
      RequestId id,
      int units) {
    RequestRecord holder = holder(now, sessionId, resource, id);
    LockRecord lock = locks.get(resource);
    if (holder == null || lock == null) {
      return ShrinkAnswer.NOT_HOLDING;
    }
    if (units < holder.units()) {
      lock.shrink(holder, Math.max(1, units));
    }
    policy.grantWaiters(now, highestSeenSequence, lock, null);
    return ShrinkAnswer.SHRUNK;
  }

  private @Nullable RequestRecord holder(
      Moment now, String sessionId, ResourceId resource, RequestId id) {
    LockRecord lock = sessions.findLive(now, sessionId) == null ? null : locks.get(resource);
    RequestRecord holder = lock == null ? null : lock.holder(id);
    return holder == null || holder.leaseRemaining(now).isZero() ? null : holder;
  }

  /** Changes the permits of a semaphore, and grants or refuses its waiters. */
  public PermitsAnswer changePermits(
      Moment now, String sessionId, long highestSeenSequence, PermitsChange change) {
    if (sessions.findLive(now, sessionId) == null) {
      return new PermitsAnswer(PermitsAnswer.Outcome.GONE, 0);
    }
    return locks.changePermits(now, highestSeenSequence, change);
  }

  /** The permits of a semaphore. */
  public Optional<Permits> permits(Moment now, ResourceId resource) {
    sessions.expire(now);
    LockRecord semaphore = locks.get(resource);
    return semaphore == null ? Optional.empty() : semaphore.asPermits(now);
  }

  /**
   * Records a revocation and notifies the holder's client. Waiters are granted once it has
   * released. {@code by} identifies who revoked the lease.
   */
  public RevokeAnswer revoke(
      Moment now, ResourceId resource, long sequence, OptionalLong token, boolean force, Party by) {
    sessions.expire(now);
    return locks.revoke(now, resource, sequence, token, force, by);
  }

  /** Acknowledges a revocation. */
  public void acknowledge(Moment now, String sessionId, RequestId id) {
    SessionRecord session = sessions.findLive(now, sessionId);
    if (session != null) {
      session.revocations.remove(id);
    }
  }

  /** Ends a session and removes its requests, without granting waiters. */
  public void close(Moment now, String sessionId) {
    SessionRecord session = sessions.findLive(now, sessionId);
    if (session != null) {
      sessions.end(now, session);
    }
  }

  /** The holders and waiters of a lock or semaphore, or the count of a latch. */
  public LockView inspect(Moment now, ResourceId resource) {
    sessions.expire(now);
    if (resource.kind() == ResourceKind.LATCH) {
      return latches.view(now, resource);
    }
    LockRecord lock = locks.get(resource);
    return (lock == null ? new LockRecord(resource) : lock).view(now);
  }

  /** The first holders and waiters of a lock or semaphore. */
  public QueueHead inspectHead(Moment now, ResourceId resource) {
    sessions.expire(now);
    LockRecord lock = locks.get(resource);
    return (lock == null ? new LockRecord(resource) : lock).head(now);
  }

  /** One sorted page of the resources in use, with a cursor if more may follow. */
  public ListPage list(Moment now, NamePattern pattern, String after) {
    sessions.expire(now);
    List<LockView> found =
        Stream.concat(locks.resources().stream(), latches.openLatches().stream())
            .filter(resource -> pattern.matches(resource.name()))
            .filter(resource -> sortKey(resource).compareTo(after) > 0)
            .map(resource -> inspect(now, resource))
            .filter(LockView::inUse)
            .sorted(Comparator.comparing(LockSpace::sortKey))
            .limit(PAGE_SIZE)
            .toList();
    return new ListPage(
        found.stream().map(LockSummary::of).toList(),
        found.size() < PAGE_SIZE
            ? Optional.empty()
            : Optional.of(sortKey(found.get(PAGE_SIZE - 1))));
  }

  private static String sortKey(ResourceId resource) {
    LockKind kind = resource.kind().shown();
    return sortKey(kind, resource.name());
  }

  private static String sortKey(LockView view) {
    return sortKey(view.kind(), view.name());
  }

  private static String sortKey(LockKind kind, String name) {
    return kind + " " + name;
  }

  public boolean isAlive(Moment now, String sessionId) {
    return sessions.findLive(now, sessionId) != null;
  }

  /** Sets whether a session's client is connected and receives events. */
  public void setListening(String sessionId, boolean listening) {
    sessions.setListening(sessionId, listening);
  }

  /**
   * Deletes a resource with its holders and waiters, without notifying them. Tests use this to
   * simulate data loss.
   */
  public void forget(ResourceId resource) {
    latches.forget(resource);
    LockRecord lock = locks.remove(resource);
    if (lock != null) {
      sessions
          .all()
          .forEach(session ->
              session
                  .requests
                  .values()
                  .removeIf(request -> lock.find(request.request.id()) == request));
    }
  }

  /** The ids of the live sessions. */
  public List<String> sessions(Moment now) {
    sessions.expire(now);
    return sessions.all().stream().map(session -> session.id).toList();
  }

  /** The locks and semaphores that are held or waited for. */
  public List<ResourceId> locks(Moment now) {
    sessions.expire(now);
    return locks.inUse(now);
  }

  /** The latches whose count is not zero. */
  public List<ResourceId> openLatches() {
    return latches.openLatches();
  }

  /** How many requests await the end of a latch's round. */
  public int subscriberCount(Moment now, ResourceId latch) {
    sessions.expire(now);
    return latches.subscriberCount(latch);
  }

  private void removeRequests(Moment now, SessionRecord session) {
    latches.onSessionEnded(session);
    locks.onSessionEnded(now, session);
  }
}
