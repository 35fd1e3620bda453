package dev.holdfast.spring.reactive;

import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import io.r2dbc.spi.Batch;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.Result;
import io.r2dbc.spi.Statement;
import io.r2dbc.spi.ValidationDepth;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.reactivestreams.Subscriber;
import org.springframework.aop.support.AopUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Operators;

/**
 * An R2DBC connection that was opened by a {@link LockedWork}, that is, by a publisher or coroutine
 * under a lock. It delays the lock's release until its cancelled statements have ended.
 *
 * <p>A driver reports neither the end nor the outcome of a cancelled statement. But a connection
 * executes its statements in order, so the reply to a later validation query proves that the
 * cancelled one has ended. That query is sent only after a cancellation. Thread-safe.
 */
final class TrackedConnection {

  /** How long {@link #drain} waits for a close before it sends the validation query instead. */
  private static final Duration CLOSE_WAIT = Duration.ofSeconds(1);

  /** Cached, because every statement and every result gets a proxy. */
  private static final ClassValue<Class<?>[]> PUBLIC_INTERFACES =
      new ClassValue<>() {
        @Override
        protected Class<?>[] computeValue(Class<?> type) {
          return ClassUtils.getAllInterfacesForClassAsSet(type).stream()
              .filter(it -> Modifier.isPublic(it.getModifiers()))
              .toArray(Class<?>[]::new);
        }
      };

  private final Connection target;
  private final LockedWork work;
  private final Duration timeout;

  /** Completes when the connection is closed or rolled back, and no longer delays a release. */
  private final CompletableFuture<@Nullable Void> drained = new CompletableFuture<>();

  /** The number of operations whose end the driver has not reported. */
  private final AtomicInteger unfinishedOperations = new AtomicInteger();

  /**
   * Whether a statement was cancelled, or was still running when the connection was closed. Written
   * by the thread that cancels or closes.
   */
  private volatile boolean anyCancelled;

  /**
   * Completes when the driver reports the end of the latest {@code beginTransaction}. Written by
   * the thread that begins the transaction.
   */
  private volatile CompletableFuture<?> beginEnded = CompletableFuture.completedFuture(null);

  /** Completes when the driver has queued all statements so far. Guarded by this. */
  private CompletableFuture<?> queued = CompletableFuture.completedFuture(null);

  TrackedConnection(Connection target, LockedWork work, Duration timeout) {
    this.target = target;
    this.work = work;
    this.timeout = timeout;
  }

  /** Returns a proxy with the public interfaces of the connection. */
  Object proxy() {
    return proxy(target);
  }

  /**
   * Rolls back if a {@code beginTransaction} has not completed. Its caller was cancelled and never
   * learns that the transaction began, so it would neither commit nor roll back.
   *
   * @return completes, never exceptionally, when the connection may go back to its pool
   */
  CompletableFuture<?> rollBackIfBeginning() {
    if (beginEnded.isDone()) {
      return beginEnded;
    }
    // Wait for the reply to BEGIN first. Until then, the driver sees no open transaction and would
    // skip the rollback.
    return awaitStatements()
        .then(Mono.defer(() -> Mono.from(target.rollbackTransaction())).timeout(timeout))
        .onErrorComplete()
        .toFuture()
        .thenRun(this::markDrained);
  }

  /**
   * Completes, never exceptionally, when no cancelled statement is still running.
   *
   * @param completed whether the work ended normally
   */
  CompletableFuture<?> drain(boolean completed) {
    if (completed && !anyCancelled) {
      return CompletableFuture.completedFuture(null);
    }
    // Prefer to wait for the connection's owner to close it: by then its rollback or other cleanup
    // has ended, and an extra query is usually unnecessary. A connection that is leaked or meant to
    // stay open must not keep the lock held, so fall back to the validation query after CLOSE_WAIT.
    return Mono.fromFuture(drained, true).timeout(CLOSE_WAIT, awaitStatements()).toFuture();
  }

  private Mono<Void> close() {
    return Mono.defer(this::awaitUnfinished)
        .then(Mono.defer(this::closeTarget))
        // cache() keeps the close running if its caller is cancelled, so that the connection still
        // returns to its pool.
        .cache();
  }

  /**
   * Waits, before the close, for any operation that is still running, and treats it as cancelled.
   * Its cancellation may not have arrived yet: a Reactor operator that is busy on another thread
   * can forward it after {@code close()} has been called.
   */
  private Mono<Void> awaitUnfinished() {
    if (unfinishedOperations.get() == 0) {
      return Mono.empty();
    }
    anyCancelled = true;
    return awaitStatements();
  }

  private Mono<Void> closeTarget() {
    markDrained();
    return Mono.from(target.close());
  }

  private void markDrained() {
    work.remove(this);
    drained.complete(null);
  }

  /**
   * Sends the validation query, and completes when the statements sent so far have ended. Also
   * completes, without an error, if the query fails or times out.
   */
  private Mono<Void> awaitStatements() {
    return Mono.fromFuture(this::queued, true)
        .then(Mono.defer(() -> Mono.from(target.validate(ValidationDepth.REMOTE))))
        .timeout(timeout)
        .doOnError(
            TimeoutException.class,
            _ ->
                Reporter.LOG_ONLY.report(Warning.STATEMENT_OUTLASTS_LOCK, DurationText.of(timeout)))
        .onErrorComplete()
        .then();
  }

  private synchronized CompletableFuture<?> queued() {
    return queued;
  }

  private Object proxy(Object object) {
    return Proxy.newProxyInstance(
        object.getClass().getClassLoader(),
        PUBLIC_INTERFACES.get(object.getClass()),
        (proxy, method, arguments) -> invoke(proxy, object, method, arguments));
  }

  @SuppressWarnings("ReferenceEquality") // A proxy is equal only to itself.
  private @Nullable Object invoke(
      Object proxy, Object object, Method method, @Nullable Object @Nullable [] arguments)
      throws Throwable {
    if (ReflectionUtils.isEqualsMethod(method)) {
      return arguments != null && arguments[0] == proxy;
    }
    if (object == target && method.getName().equals("close")) {
      return close();
    }
    Object result = AopUtils.invokeJoinpointUsingReflection(object, method, arguments);
    Class<?> type = method.getReturnType();
    if (result == null || type == Object.class) {
      return result;
    }
    if (result instanceof Publisher<?> operation) {
      return track(operation, method);
    }
    return result == object ? proxy : type.isInterface() ? proxyIfExecutable(result) : result;
  }

  /**
   * Proxies the objects that can send a statement, so that their operations are tracked. This
   * includes a {@link Result}, because some drivers do not send the statement until its result is
   * consumed.
   */
  private Object proxyIfExecutable(Object value) {
    return value instanceof Statement || value instanceof Batch || value instanceof Result
        ? proxy(value)
        : value;
  }

  private Object track(Publisher<?> operation, Method method) {
    boolean begins = method.getName().equals("beginTransaction");
    Publisher<Object> queuing = subscriber -> subscribe(operation, begins, subscriber);
    Flux<Object> tracked = Flux.from(queuing).map(this::proxyIfExecutable);
    Object result = operation instanceof Mono ? Mono.fromDirect(tracked) : tracked;
    return method.getReturnType().isInstance(result) ? result : operation;
  }

  private void subscribe(Publisher<?> operation, boolean begins, Subscriber<Object> subscriber) {
    TrackedOperation tracked =
        new TrackedOperation(
            operation, Operators.toCoreSubscriber(subscriber), () -> anyCancelled = true);
    if (begins) {
      beginEnded = tracked.ended;
    }
    unfinishedOperations.incrementAndGet();
    var _ = tracked.ended.thenRun(unfinishedOperations::decrementAndGet);
    synchronized (this) {
      queued = CompletableFuture.allOf(queued, tracked.queued);
    }
    tracked.start();
  }
}
