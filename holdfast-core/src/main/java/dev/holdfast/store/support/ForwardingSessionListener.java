package dev.holdfast.store.support;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/** Forwards every event to another listener. Subclasses override the events they intercept. */
public abstract class ForwardingSessionListener implements SessionListener {

  private final SessionListener listener;

  /** Wraps a listener. */
  protected ForwardingSessionListener(SessionListener listener) {
    this.listener = listener;
  }

  /** Passes one event to the wrapped listener. */
  protected void forward(Consumer<SessionListener> event) {
    event.accept(listener);
  }

  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    forward(target -> target.onGrant(id, resource, grant));
  }

  @Override
  public void onOthersWait(RequestId id) {
    forward(target -> target.onOthersWait(id));
  }

  @Override
  public void onRefused(RequestId id) {
    forward(target -> target.onRefused(id));
  }

  @Override
  public void onMissing(Set<RequestId> missing) {
    forward(target -> target.onMissing(missing));
  }

  @Override
  public void onRevoked(Revocation revocation) {
    forward(target -> target.onRevoked(revocation));
  }

  @Override
  public void onLatchEnded(RequestId id, long round, LatchEnd end) {
    forward(target -> target.onLatchEnded(id, round, end));
  }

  @Override
  public void onDetached() {
    forward(SessionListener::onDetached);
  }

  @Override
  public List<Known> known() {
    return listener.known();
  }

  @Override
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    forward(target -> target.onAttached(sentNanos, processChanged, missing));
  }

  @Override
  public void onGone() {
    forward(SessionListener::onGone);
  }
}
