package dev.holdfast.tck.fault;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/**
 * The listener that a {@link FaultySession} registers with the real store. It forwards events over
 * the simulated connection, where they may be delayed, duplicated or lost.
 */
final class FaultyListener implements SessionListener {

  private final FaultyStore store;
  private final SessionListener listener;
  private final FaultySession session;

  FaultyListener(FaultyStore store, SessionListener listener, FaultySession session) {
    this.store = store;
    this.listener = listener;
    this.session = session;
  }

  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    deliverUnreliably(
        () -> {
          if (!session.wasDiscarded(id)) {
            listener.onGrant(id, resource, grant);
          }
        });
  }

  @Override
  public void onOthersWait(RequestId id) {
    deliverUnreliably(() -> listener.onOthersWait(id));
  }

  @Override
  public void onRefused(RequestId id) {
    deliverUnreliably(() -> listener.onRefused(id));
  }

  @Override
  public void onMissing(Set<RequestId> missing) {
    deliverUnreliably(() -> listener.onMissing(missing));
  }

  @Override
  public void onLatchEnded(RequestId id, long round, LatchEnd end) {
    deliverUnreliably(() -> listener.onLatchEnded(id, round, end));
  }

  @Override
  public void onRevoked(Revocation revocation) {
    deliverUnreliably(() -> listener.onRevoked(revocation));
  }

  private void deliverUnreliably(Runnable event) {
    SimulatedSocket socket = store.connection().socket();
    if (socket.state() != SimulatedSocket.State.UP) {
      return;
    }
    Faults.MessageDelivery delivery = store.faults().forMessage();
    for (int copy = 0; copy < delivery.copies(); copy++) {
      socket.sendToClient(() -> session.notifyUnlessEnded(event), delivery.delay());
    }
  }

  @Override
  public void onDetached() {
    store
        .connection()
        .socket()
        .sendToClient(() -> session.notifyUnlessEnded(listener::onDetached), Duration.ZERO);
  }

  @Override
  public List<Known> known() {
    return listener.known();
  }

  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    store
        .connection()
        .socket()
        .sendToClient(
            () ->
                session.notifyUnlessEnded(
                    () -> listener.onAttached(sentNanos, processChanged, missing)),
            Duration.ZERO);
  }

  @Override
  public void onGone() {
    // If a disconnect drops this event, the next attach detects the end again.
    SimulatedSocket socket = store.connection().socket();
    if (socket.state() == SimulatedSocket.State.UP) {
      socket.sendToClient(session::end, Duration.ZERO);
    }
  }
}
