package dev.holdfast.engine.flow;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.flow.QueuedCall.State;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ResourceBlockedException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits the calls in flight to one shard of the store. Each occupies a slot of the {@link
 * CallWindow}. Other calls wait here, in the order of {@link WaitingCalls}. The command timeout
 * starts only when a call is sent, and a call that is still queued can be cancelled without
 * contacting the store.
 *
 * <p>A call is sent by the thread that submits it, or by the thread that frees a slot. One thread
 * at a time drains the queue, which preserves the order. No other lock is acquired while the mutex
 * is held.
 */
public final class CallQueue {

  private static final Logger LOGGER = System.getLogger(CallQueue.class.getName());

  /**
   * Extra slots reserved for {@link Priority#LEASE} calls, so that slow acquisitions cannot delay a
   * release.
   */
  static final int RESERVED_LEASE_SLOTS = 16;

  /**
   * The maximum number of calls that one thread sends in a row before the timer takes over. Without
   * a limit, calls that fail immediately would keep freeing slots and tie up the thread.
   */
  private static final int DRAIN_BATCH_MAX = 1024;

  private final TimeSource time;
  private final Scheduler scheduler;
  private final long unresponsiveAfterNanos;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by mutex.
  private final WaitingCalls waiting = new WaitingCalls();
  private final CallWindow window;
  private int inFlight;
  private int blocked;
  private boolean draining;
  private boolean unlimited;
  private long lastResponseNanos;

  public CallQueue(TimeSource time, Scheduler scheduler, Duration commandTimeout, Duration ttl) {
    this.time = time;
    this.scheduler = scheduler;
    this.unresponsiveAfterNanos = commandTimeout.toNanos() / 2;
    this.window = new CallWindow(commandTimeout, ttl);
    this.lastResponseNanos = time.nanos();
  }

  /** Queues a call that always waits for its turn by priority and arrival. */
  public <T> CompletableFuture<T> submit(Priority priority, Supplier<CompletionStage<T>> sender) {
    return submit(priority, /* resource= */ null, sender);
  }

  /** Queues a call. Completing or cancelling the result withdraws it, unless it has been sent. */
  public <T> CompletableFuture<T> submit(
      Priority priority, @Nullable ResourceId resource, Supplier<CompletionStage<T>> sender) {
    CompletableFuture<T> result = new CompletableFuture<>();
    QueuedCall<T> call =
        new QueuedCall<>(
            priority,
            resource,
            /* usesSlot= */ true,
            sentNanos -> sender.get(),
            (value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else {
                result.completeExceptionally(
                    failure instanceof NotSentException ? failure.getCause() : failure);
              }
            });
    var _ = result.exceptionally(failure -> cancelAndReturnNull(call));
    submit(call);
    return result;
  }

  private <T> @Nullable T cancelAndReturnNull(QueuedCall<T> call) {
    cancel(call);
    return null;
  }

  /** Sends a call now or queues it. It fails with {@link NotSentException} if it is dropped. */
  public void submit(QueuedCall<?> call) {
    boolean sendNow;
    mutex.lock();
    try {
      if (call.state != State.NEW) {
        return;
      }
      sendNow = waiting.isEmpty() && !draining && hasSlot(call.priority);
      if (sendNow) {
        markDispatched(call);
      } else {
        call.state = State.QUEUED;
        waiting.add(call);
      }
    } finally {
      mutex.unlock();
    }
    if (sendNow) {
      send(call);
    } else {
      drain();
    }
  }

  /** Withdraws a call. False if it has been sent or has failed. */
  public boolean cancel(QueuedCall<?> call) {
    mutex.lock();
    try {
      if (call.state == State.DEQUEUED) {
        return false;
      }
      if (call.state == State.QUEUED) {
        waiting.remove(call);
      }
      call.state = State.DEQUEUED;
      return true;
    } finally {
      mutex.unlock();
    }
  }

  /** Whether a call waits for a slot. */
  public boolean isQueued(QueuedCall<?> call) {
    mutex.lock();
    try {
      return call.state == State.QUEUED;
    } finally {
      mutex.unlock();
    }
  }

  /** When the store last responded to a call of this queue. */
  public long lastResponseNanos() {
    mutex.lock();
    try {
      return lastResponseNanos;
    } finally {
      mutex.unlock();
    }
  }

  /**
   * Sends all queued and future calls immediately. Used when the client closes: the limit exists to
   * keep session renewals from being delayed, and a closing client no longer needs them.
   */
  public void removeLimit() {
    mutex.lock();
    try {
      unlimited = true;
    } finally {
      mutex.unlock();
    }
    drain();
  }

  /** Sets how many calls in flight wait only for their own resources, and so occupy no slot. */
  public void setBlocked(int count) {
    mutex.lock();
    try {
      blocked = count;
    } finally {
      mutex.unlock();
    }
    drain();
  }

  private boolean hasSlot(Priority priority) {
    return unlimited
        || inFlight - blocked
            < window.size() + (priority == Priority.LEASE ? RESERVED_LEASE_SLOTS : 0);
  }

  private void markDispatched(QueuedCall<?> call) {
    call.state = State.DEQUEUED;
    if (call.usesSlot) {
      call.inFlightWhenSent = Math.max(1, ++inFlight - blocked);
    }
  }

  private void drain() {
    for (int sent = 0; ; sent++) {
      QueuedCall<?> call;
      mutex.lock();
      try {
        if (sent == 0 && draining) {
          return;
        }
        if (sent >= DRAIN_BATCH_MAX && !unlimited) {
          draining = false;
          break;
        }
        call = dequeueNext();
        draining = call != null;
      } finally {
        mutex.unlock();
      }
      if (call == null) {
        return;
      }
      send(call);
    }
    var _ = scheduler.schedule(this::drain, 0);
  }

  private @Nullable QueuedCall<?> dequeueNext() {
    QueuedCall<?> call = waiting.poll(this::hasSlot);
    if (call != null) {
      markDispatched(call);
    }
    return call;
  }

  private <T> void send(QueuedCall<T> call) {
    long sentNanos = time.nanos();
    CompletionStage<T> stage;
    try {
      stage = Objects.requireNonNull(call.start.apply(sentNanos), "The store returned null");
    } catch (RuntimeException | Error failure) {
      // The slot must be freed, and the queue drained, whatever a store does.
      stage = CompletableFuture.failedFuture(failure);
    }
    stage.whenComplete((value, failure) -> onCallEnded(call, sentNanos, value, failure));
  }

  private <T> void onCallEnded(
      QueuedCall<T> call, long sentNanos, @Nullable T value, @Nullable Throwable failure) {
    Throwable cause = failure == null ? null : Futures.cause(failure);
    if (!call.usesSlot) {
      complete(call, value, cause);
      return;
    }
    long nowNanos = time.nanos();
    boolean wasBlocked = cause != null && ResourceBlockedException.isCauseOf(cause);
    boolean responded =
        wasBlocked
            || !(cause instanceof StoreUnavailableException || cause instanceof NotSentException);
    List<QueuedCall<?>> dropped = List.of();
    boolean moreQueued;
    mutex.lock();
    try {
      inFlight--;
      if (!wasBlocked) {
        window.adapt(call.inFlightWhenSent, nowNanos - sentNanos, responded);
      }
      if (responded) {
        lastResponseNanos = nowNanos;
      } else if (Math.min(nowNanos - sentNanos, nowNanos - lastResponseNanos)
          >= unresponsiveAfterNanos) {
        // The store is unresponsive, so fail all queued calls now. Each would otherwise have to be
        // sent and time out in turn.
        dropped = dequeueAll();
      }
      moreQueued = !waiting.isEmpty();
    } finally {
      mutex.unlock();
    }
    complete(call, value, cause);
    if (cause != null && !dropped.isEmpty()) {
      NotSentException notSent = new NotSentException(cause);
      List<Runnable> failures =
          dropped.stream().<Runnable>map(other -> () -> complete(other, null, notSent)).toList();
      var _ = scheduler.schedule(() -> SlicedRunner.run(failures, scheduler), 0);
    }
    if (moreQueued) {
      drain();
    }
  }

  private List<QueuedCall<?>> dequeueAll() {
    List<QueuedCall<?>> all = waiting.removeAll();
    all.forEach(call -> call.state = State.DEQUEUED);
    return all;
  }

  private static <T> void complete(
      QueuedCall<T> call, @Nullable T value, @Nullable Throwable failure) {
    try {
      call.completion.accept(value, failure);
    } catch (RuntimeException | Error bug) {
      LOGGER.log(Level.ERROR, "Handling the outcome of a call failed", bug);
    }
  }
}
