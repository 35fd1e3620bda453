package dev.holdfast.spring.reactive;

import io.r2dbc.spi.Connection;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscription;
import reactor.core.CoreSubscriber;
import reactor.core.publisher.Operators;
import reactor.util.context.Context;

/**
 * A subscription to a connection factory under a lock, which emits a {@link TrackedConnection}.
 *
 * <p>If this subscription is cancelled, the R2DBC pool takes the connection back, even if it has
 * already been emitted. This happens when Spring's transaction manager is cancelled while it begins
 * a transaction. The connection would return to the pool with that transaction open, and the next
 * borrower's writes would never be committed. So {@link #cancel} rolls the transaction back before
 * it passes the cancellation on. Thread-safe.
 */
final class ConnectionRequest extends Operators.DeferredSubscription
    implements CoreSubscriber<Object> {

  private final CoreSubscriber<? super Object> subscriber;
  private final LockedWork work;
  private final Duration timeout;

  /** The emitted connection; null until then. Written by the thread that emits it. */
  private volatile @Nullable TrackedConnection connection;

  ConnectionRequest(CoreSubscriber<? super Object> subscriber, LockedWork work, Duration timeout) {
    this.subscriber = subscriber;
    this.work = work;
    this.timeout = timeout;
  }

  /**
   * Hides the {@link LockedWork} from the factory. A pool may open physical connections for this
   * request, and they must not be tracked, because they outlive the work.
   */
  @Override
  public Context currentContext() {
    return subscriber.currentContext().delete(LockedWork.class);
  }

  @Override
  public void onSubscribe(Subscription factory) {
    subscriber.onSubscribe(this);
    set(factory);
  }

  @Override
  public void onNext(Object created) {
    TrackedConnection tracked = new TrackedConnection((Connection) created, work, timeout);
    work.add(tracked);
    connection = tracked;
    subscriber.onNext(tracked.proxy());
  }

  @Override
  public void onError(Throwable failure) {
    subscriber.onError(failure);
  }

  @Override
  public void onComplete() {
    subscriber.onComplete();
  }

  @Override
  public void cancel() {
    TrackedConnection tracked = connection;
    if (tracked == null) {
      super.cancel();
    } else {
      var _ = tracked.rollBackIfBeginning().thenRun(super::cancel);
    }
  }
}
