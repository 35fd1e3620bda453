package dev.holdfast.store.support;

import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.SessionListener;
import java.util.Set;
import java.util.function.Consumer;

/** Routes every event through {@link #forward}, so that a subclass can treat them uniformly. */
public abstract class AbstractSessionListener implements SessionListener {

  /** For subclasses. */
  protected AbstractSessionListener() {}

  /** Handles one event, given as the call to make on a target listener. */
  protected abstract void forward(Consumer<SessionListener> event);

  @Override
  public void onGrant(RequestId id, ResourceId resource, Grant grant) {
    forward(target -> target.onGrant(id, resource, grant));
  }

  @Override
  public void onOthersWait(RequestId id) {
    forward(target -> target.onOthersWait(id));
  }

  @Override
  public void onCallsBlocked(int count) {
    forward(target -> target.onCallsBlocked(count));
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
  public void onAttached(long sentNanos, boolean processChanged, Set<RequestId> missing) {
    forward(target -> target.onAttached(sentNanos, processChanged, missing));
  }

  @Override
  public void onGone() {
    forward(SessionListener::onGone);
  }
}
