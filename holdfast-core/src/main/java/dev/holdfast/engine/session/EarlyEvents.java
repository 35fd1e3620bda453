package dev.holdfast.engine.session;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.store.support.AbstractSessionListener;
import dev.holdfast.store.support.ReclaimingListener;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the session events that arrive before the store's response to {@code openSession}, and so
 * before the {@link ClientSession} exists. Each event is chained to the previous one, because
 * several callbacks on a single future would run in no defined order.
 */
final class EarlyEvents extends AbstractSessionListener implements ReclaimingListener {

  private static final Logger LOGGER = System.getLogger(EarlyEvents.class.getName());

  private final CompletableFuture<SessionListener> target = new CompletableFuture<>();
  // Completes once the latest event has been delivered. Written only by the store's event
  // callbacks, which run one at a time.
  private volatile CompletableFuture<SessionListener> lastDelivery = target;

  void deliverTo(SessionListener session) {
    target.complete(session);
  }

  /**
   * Drops events about requests until the session exists. Nothing can be requested, granted or held
   * before then, and the store repeats revocations with each renewal.
   */
  @Override
  protected void forward(Consumer<SessionListener> event) {
    SessionListener session = target.getNow(null);
    if (session != null) {
      event.accept(session);
    }
  }

  @Override
  public void onDetached() {
    deliverWhenOpen(SessionListener::onDetached);
  }

  /** The requests that the client holds or waits for; none until the session exists. */
  @Override
  public List<Known> known() {
    SessionListener session = target.getNow(null);
    return session == null ? List.of() : session.known();
  }

  @Override
  public List<Known> releasing() {
    SessionListener session = target.getNow(null);
    return session == null ? List.of() : session.releasing();
  }

  @Override
  public @Nullable HeldGrant heldGrant(RequestId id) {
    return ReclaimingListener.of(target.getNow(null)).heldGrant(id);
  }

  @Override
  public void onReclaimed(RequestId id) {
    ReclaimingListener.of(target.getNow(null)).onReclaimed(id);
  }

  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    deliverWhenOpen(session -> session.onAttached(sentNanos, processChanged, missing));
  }

  @Override
  public void onGone() {
    deliverWhenOpen(SessionListener::onGone);
  }

  private void deliverWhenOpen(Consumer<SessionListener> event) {
    lastDelivery = lastDelivery.thenApply(session -> deliver(session, event));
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
