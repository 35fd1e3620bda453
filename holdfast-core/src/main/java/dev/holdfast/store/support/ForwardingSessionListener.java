package dev.holdfast.store.support;

import dev.holdfast.spi.SessionListener;
import java.util.List;
import java.util.function.Consumer;

/** Forwards every event to another listener. Subclasses override the events they intercept. */
public abstract class ForwardingSessionListener extends AbstractSessionListener {

  private final SessionListener listener;

  /** Wraps a listener. */
  protected ForwardingSessionListener(SessionListener listener) {
    this.listener = listener;
  }

  /** Passes one event to the wrapped listener. */
  @Override
  protected void forward(Consumer<SessionListener> event) {
    event.accept(listener);
  }

  /** Returns the requests that the client holds or waits for. */
  @Override
  public List<Known> known() {
    return listener.known();
  }

  @Override
  public List<Known> releasing() {
    return listener.releasing();
  }
}
