package dev.holdfast.tck.fault;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.store.support.ForwardingSessionListener;
import java.time.Duration;
import java.util.Set;
import java.util.function.Consumer;

/**
 * The listener that a {@link FaultySession} registers with the real store. It forwards events over
 * the simulated connection, where they may be delayed, duplicated or lost.
 */
final class FaultyListener extends ForwardingSessionListener {

  private final FaultyStore store;
  private final FaultySession session;

  FaultyListener(FaultyStore store, SessionListener listener, FaultySession session) {
    super(listener);
    this.store = store;
    this.session = session;
  }

  @Override
  protected void forward(Consumer<SessionListener> event) {
    SimulatedSocket socket = store.connection().socket();
    if (socket.state() != SimulatedSocket.State.UP) {
      return;
    }
    Faults.NotificationDelivery delivery = store.faults().chooseNotificationDelivery();
    for (int copy = 0; copy < delivery.copies(); copy++) {
      socket.sendToClient(() -> deliver(event), delivery.delay());
    }
  }

  /** Connection events bypass the random faults. */
  private void forwardReliably(Consumer<SessionListener> event) {
    store.connection().socket().sendToClient(() -> deliver(event), Duration.ZERO);
  }

  private void deliver(Consumer<SessionListener> event) {
    session.notifyUnlessEnded(() -> super.forward(event));
  }

  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    forward(listener -> {
      if (!session.wasDiscarded(id)) {
        listener.onGrant(id, resource, grant);
      }
    });
  }

  @Override
  public void onMissing(Set<RequestId> missing) {
    forward(listener -> session.reportMissing(missing));
  }

  @Override
  public void onDetached() {
    forwardReliably(SessionListener::onDetached);
  }

  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    forwardReliably(listener -> listener.onAttached(sentNanos, processChanged, missing));
  }

  @Override
  public void onGone() {
    // The store has ended the session. If a disconnect drops this event, the renewal that verifies
    // the session after the reconnect detects the end instead.
    SimulatedSocket socket = store.connection().socket();
    if (socket.state() == SimulatedSocket.State.UP) {
      socket.sendToClient(session::end, Duration.ZERO);
    }
  }
}
