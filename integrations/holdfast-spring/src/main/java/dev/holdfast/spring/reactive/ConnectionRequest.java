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
 * <p>The R2DBC pool takes a connection back if this subscription is cancelled, even after it has
 * been emitted. That happens when Spring is cancelled while it begins a transaction. The next
 * borrower's writes would then never be committed, so that transaction is rolled back first.
 * Thread-safe.
 */
final class ConnectionRequest extends Operators.DeferredSubscription
    implements CoreSubscriber<Object> {

  private final CoreSubscriber<? super Object> subscriber;
  private final LockedWork work;
  private final Duration timeout;

  /** Set by the thread that emits it. */
  private volatile @Nullable TrackedConnection connection;

  ConnectionRequest(CoreSubscriber<? super Object> subscriber, LockedWork work, Duration timeout) {
    this.subscriber = subscriber;
    this.work = work;
    this.timeout = timeout;
  }

  /** The physical connections that a pool opens meanwhile do not belong to the work. */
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
    TrackedConnection tracked = TrackedConnection.track((Connection) created, work, timeout);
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
      var unused = tracked.rollBackIfBeginning().thenRun(super::cancel);
    }
  }
}
