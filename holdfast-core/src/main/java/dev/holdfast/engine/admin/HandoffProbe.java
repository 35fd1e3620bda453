package dev.holdfast.engine.admin;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.support.Blocking;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Tests that a temporary lock passes from one session to a waiting session. It calls the store
 * directly, because the client's normal acquisition also polls, which would hide a missing grant
 * notification. Confined to the calling thread, except for the listener.
 */
final class HandoffProbe implements AutoCloseable {

  private final SessionServices client;
  private final LockStore store;
  private final Diagnosis diagnosis;
  private final ResourceId lock;
  private final CompletableFuture<Grant> grantNotification = new CompletableFuture<>();

  /** Completes when the store asks the waiter to repeat its request, as it does during a move. */
  private volatile CompletableFuture<Void> prompt = new CompletableFuture<>();

  private final Deque<Supplier<? extends CompletionStage<?>>> cleanupSteps = new ArrayDeque<>();

  /** Both sessions held the lock. */
  static final class GrantedTwiceException extends Exception {}

  HandoffProbe(SessionServices client, Diagnosis diagnosis, ResourceId lock) {
    this.client = client;
    this.store = client.context().store();
    this.diagnosis = diagnosis;
    this.lock = lock;
  }

  void run() throws GrantedTwiceException {
    cleanupSteps.push(diagnosis.await(store.prepareCleanup(lock)));
    long startNanos = client.nanos();
    StoreSession holder = openSession();
    StoreSession waiter = openSession();
    RequestId holderRequestId = client.nextRequestId();
    expect(
        request(holder, holderRequestId, /* mayWait= */ false) instanceof RequestAnswer.Granted,
        "a free lock was not granted");
    RequestId waiterRequestId = client.nextRequestId();
    RequestAnswer waiterResponse = request(waiter, waiterRequestId, /* mayWait= */ true);
    expect(
        client.nanos() - startNanos < holder.ttl().toNanos(),
        "acquiring took longer than the session TTL");
    if (waiterResponse instanceof RequestAnswer.Granted) {
      throw new GrantedTwiceException();
    }
    expect(waiterResponse instanceof RequestAnswer.Queued, "a second request was not queued");
    var heldRequest = new SessionListener.Known(holderRequestId, lock, /* held= */ true);
    RenewAnswer renewal = diagnosis.await(holder.renew(List.of(heldRequest)));
    expect(renewal == RenewAnswer.RENEWED, "the session ended before its first renewal");
    diagnosis.await(holder.release(lock, holderRequestId));

    // Wait less than the TTL, because after the TTL a waiter may find the lock free without being
    // notified.
    Duration wait = Collections.min(List.of(store.commandTimeout(), holder.ttl().dividedBy(2)));
    expect(
        awaitGrant(waiter, waiterRequestId, client.nanos() + wait.toNanos()),
        "the waiter was not notified within " + DurationText.of(wait) + " of the release");
  }

  private boolean awaitGrant(StoreSession waiter, RequestId id, long deadlineNanos) {
    while (deadlineNanos - client.nanos() > 0
        && Blocking.await(
            CompletableFuture.anyOf(grantNotification, prompt),
            deadlineNanos - client.nanos(),
            client.context().time())) {
      prompt = new CompletableFuture<>();
      if (grantNotification.isDone()
          || send(waiter, id, /* mayWait= */ true) instanceof RequestAnswer.Granted) {
        return true;
      }
    }
    return false;
  }

  private StoreSession openSession() {
    StoreSession session =
        diagnosis.await(
            store.openSession(store.shardOf(lock), client.sessionTtl(), new GrantListener()));
    cleanupSteps.push(session::close);
    return session;
  }

  private RequestAnswer request(StoreSession session, RequestId id, boolean mayWait) {
    cleanupSteps.push(() -> session.release(lock, id));
    return send(session, id, mayWait);
  }

  private RequestAnswer send(StoreSession session, RequestId id, boolean mayWait) {
    return diagnosis.await(
        session.request(new Request(id, lock, mayWait, false, Optional.empty(), "doctor", "")));
  }

  private void expect(boolean condition, String failureMessage) {
    if (!condition) {
      throw new StoreUnavailableException(failureMessage, lock.name(), store.address(), null);
    }
  }

  /** Attempts every cleanup step, then throws the first failure. */
  @Override
  public void close() {
    List<HoldfastException> failures = new ArrayList<>();
    while (!cleanupSteps.isEmpty()) {
      try {
        diagnosis.await(cleanupSteps.pop().get());
      } catch (HoldfastException e) {
        failures.add(e);
      }
    }
    if (!failures.isEmpty()) {
      throw failures.get(0);
    }
  }

  /**
   * Records grants and prompts. Other events are ignored, because they also cause a failed call or
   * a missing grant. Runs on the store's threads.
   */
  private final class GrantListener implements SessionListener {
    @Override
    public void onGrant(RequestId id, ResourceId resource, Grant grant) {
      grantNotification.complete(grant);
    }

    /** The requests for the store to verify after a reconnect: none. */
    @Override
    public List<Known> known() {
      return List.of();
    }

    @Override
    public void onOthersWait(RequestId id) {}

    @Override
    public void onRefused(RequestId id) {
      prompt.complete(null);
    }

    @Override
    public void onLatchEnded(RequestId id, long round, LatchEnd end) {}

    @Override
    public void onRevoked(Revocation revocation) {}

    @Override
    public void onDetached() {}

    @Override
    public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {}

    @Override
    public void onGone() {}
  }
}
