package dev.holdfast.engine.session;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Buffers the events that arrive before the store's response to the open call, and so before the
 * {@link ClientSession} exists. Each event is chained to the previous one, because the dependents
 * of a single future run in no defined order.
 */
final class EarlyEvents implements SessionListener {

  private static final Logger LOGGER = System.getLogger(EarlyEvents.class.getName());

  private final CompletableFuture<SessionListener> target = new CompletableFuture<>();
  // Written by the store's events, which arrive one at a time. Completes after the latest event.
  private volatile CompletableFuture<SessionListener> last = target;

  void deliverTo(SessionListener session) {
    target.complete(session);
  }

  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    // Nothing is requested before the session exists, so nothing can be granted.
    deliverIfOpen(session -> session.onGrant(id, resource, grant));
  }

  @Override
  public void onOthersWait(RequestId id) {
    deliverIfOpen(session -> session.onOthersWait(id));
  }

  @Override
  public void onRefused(RequestId id) {
    deliverIfOpen(session -> session.onRefused(id));
  }

  @Override
  public void onMissing(Set<RequestId> missing) {
    // Nothing is held before the session exists.
    deliverIfOpen(session -> session.onMissing(missing));
  }

  @Override
  public void onLatchEnded(RequestId id, long round, LatchEnd end) {
    deliverIfOpen(session -> session.onLatchEnded(id, round, end));
  }

  @Override
  public void onRevoked(Revocation revocation) {
    // Nothing can be revoked yet, and the store repeats revocations with each renewal.
    deliverIfOpen(session -> session.onRevoked(revocation));
  }

  @Override
  public void onDetached() {
    deliverWhenOpen(SessionListener::onDetached);
  }

  @Override
  public List<Known> known() {
    SessionListener session = target.getNow(null);
    return session == null ? List.of() : session.known();
  }

  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    deliverWhenOpen(session -> session.onAttached(sentNanos, processChanged, missing));
  }

  @Override
  public void onGone() {
    deliverWhenOpen(SessionListener::onGone);
  }

  private void deliverIfOpen(Consumer<SessionListener> event) {
    SessionListener session = target.getNow(null);
    if (session != null) {
      event.accept(session);
    }
  }

  private void deliverWhenOpen(Consumer<SessionListener> event) {
    last = last.thenApply(session -> deliver(session, event));
  }

  private static SessionListener deliver(SessionListener session, Consumer<SessionListener> event) {
    try {
      event.accept(session);
    } catch (RuntimeException | Error failure) {
      LOGGER.log(Level.ERROR, "A session event failed", failure);
    }
    return session;
  }
}
