package dev.holdfast.store.support;

import dev.holdfast.spi.Serial;
import dev.holdfast.spi.SessionListener;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/**
 * Delivers a session's events one at a time, in FIFO order, until the session ends. Any thread may
 * submit events through the listener methods; none of them blocks.
 *
 * <p>A session ends once, and accepts no events afterwards:
 *
 * <pre>
 *   open --expire--> ended   queued events are delivered, then onGone
 *   open --close---> ended   queued events are dropped; no onGone
 * </pre>
 */
public final class SessionEventDispatcher extends ForwardingSessionListener implements Executor {

  private final Executor executor;
  private final AtomicBoolean ended = new AtomicBoolean();

  /** Set by close and by the task that delivers onGone; read before each delivery. */
  private volatile boolean deliveryStopped;

  /** Delivers on the submitting threads, through a {@link Serial}. */
  public SessionEventDispatcher(SessionListener listener) {
    this(listener, new Serial()::run);
  }

  /** Delivers on an executor, which must run its tasks one at a time in FIFO order. */
  public SessionEventDispatcher(SessionListener listener, Executor executor) {
    super(listener);
    this.executor = executor;
  }

  /** Queues an event. Call this directly if the event must check a condition at delivery time. */
  @Override
  public void forward(Consumer<SessionListener> event) {
    if (!hasEnded()) {
      execute(() -> deliverNow(event));
    }
  }

  /** Queues a task behind the pending events. The task runs even after the session has ended. */
  @Override
  public void execute(Runnable task) {
    executor.execute(task);
  }

  /** Delivers an event ahead of the queued ones. Call only from a task of {@link #execute}. */
  public void deliverNow(Consumer<SessionListener> event) {
    if (!deliveryStopped) {
      super.forward(event);
    }
  }

  /**
   * Lists the requests that the client holds or waits for, after the events queued so far have been
   * delivered. The result is empty once delivery has stopped.
   */
  public CompletableFuture<List<Known>> trackedRequestsInOrder() {
    return CompletableFuture.supplyAsync(
        () -> deliveryStopped ? List.of() : List.copyOf(known()), this);
  }

  /** Whether the session has expired or was closed. */
  public boolean hasEnded() {
    return ended.get();
  }

  /** Ends the session at the client's request; returns false if it had already ended. */
  public boolean close() {
    deliveryStopped = true;
    return ended.compareAndSet(false, true);
  }

  /**
   * Ends the session, runs the cleanup, then queues onGone. Does nothing if the session has already
   * ended.
   */
  public void expire(Runnable cleanup) {
    if (!ended.compareAndSet(false, true)) {
      return;
    }
    try {
      cleanup.run();
    } finally {
      execute(() -> deliverNow(this::deliverGone));
    }
  }

  private void deliverGone(SessionListener listener) {
    deliveryStopped = true;
    listener.onGone();
  }

  @Override
  public void onGone() {
    expire(() -> {});
  }
}
