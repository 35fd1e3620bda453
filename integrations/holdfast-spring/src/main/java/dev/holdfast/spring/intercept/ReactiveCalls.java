package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.held.CallRelease;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.reactive.CallersTransaction;
import dev.holdfast.spring.reactive.LockedWork;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Work;
import dev.holdfast.store.support.Futures;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.util.context.ContextView;

/**
 * Adapts the {@link LifeCycle} to a method that returns a publisher. Each instance is one
 * subscription, which acquires the lock without blocking a thread. The lock is released when the
 * subscription has terminated or been cancelled, and its {@linkplain LockedWork writes have ended}.
 */
final class ReactiveCalls {

  private final LifeCycle cycle;
  private final LockedCall call;
  private final CallRelease release;
  private final LockedWork work;
  // Set by run() or end(), whichever comes first. If end() wins, the method is never invoked.
  private final AtomicBoolean runOrEndCalled = new AtomicBoolean();
  private final CompletableFuture<@Nullable Void> methodReturned = new CompletableFuture<>();

  private ReactiveCalls(LifeCycle template, ContextView context) {
    // Each subscription needs its own copy of the invocation.
    var invocation =
        template.invocation() instanceof ProxyMethodInvocation proxied
            ? proxied.invocableClone(proxied.getArguments().clone())
            : template.invocation();
    cycle = new LifeCycle(template.call(), invocation, template.acquisition());
    call = cycle.call();
    release = cycle.release();
    work = new LockedWork(context);
  }

  /** Returns the {@code Mono} or {@code Flux} for the method's caller. */
  static Object publisher(LifeCycle template) {
    Flux<Object> locked =
        Flux.deferContextual(context -> new ReactiveCalls(template, context).execute(context));
    // Unlike next(), singleOrEmpty() emits the value only after the release.
    return template.call().method().result() == ResultKind.MONO ? locked.singleOrEmpty() : locked;
  }

  private Flux<Object> execute(ContextView context) {
    LockedMethod method = call.method();
    String transaction =
        method.expectsCommitBeforeRelease()
            ? CallersTransaction.check(context, method.methodName())
            : null;
    if (transaction != null) {
      call.reportInTransaction(Warning.EARLY_REACTIVE_RELEASE, transaction);
    }
    // The resource is the request rather than the lease, so that a subscription that is cancelled
    // just as the lock is granted still releases it. It comes from a callable, so that a
    // cancellation cannot occur between starting the request and registering its cleanup.
    return Flux.usingWhen(
            Mono.fromCallable(() -> cycle.acquisition().acquireAsync(call)),
            request -> granted(request, context).flatMapMany(this::run),
            request -> end(request, true),
            (request, failure) -> end(request, false),
            request -> end(request, false))
        .contextWrite(work::addTo)
        .onErrorResume(
            LockNotAcquiredException.class,
            // Once the method has begun, the exception is its own.
            busy -> release.hasBegun() ? Mono.error(busy) : invoke(() -> cycle.onBusy(busy)));
  }

  private Mono<Lease> granted(CompletableFuture<Lease> request, ContextView context) {
    Object parent = context.getOrDefault(WaitObserver.OBSERVATION_KEY, null);
    // Cancelling the subscription does not cancel the future; end() does that.
    Mono<Lease> granted =
        Mono.fromFuture(() -> cycle.acquisition().observe(call, request, parent), true);
    return call.method().result() == ResultKind.FLUX
        ? granted
        : granted.flatMap(lease -> Mono.fromFuture(work.deferDisconnect()).thenReturn(lease));
  }

  /** Invokes the method, unless {@link #end} was called first. */
  private Publisher<Object> run(Lease lease) {
    if (!runOrEndCalled.compareAndSet(false, true)) {
      return Mono.empty();
    }
    try {
      release.begin();
      return invoke(() -> cycle.run(lease, null));
    } finally {
      methodReturned.complete(null);
    }
  }

  /** Cancels the request, or releases the granted lease once the work has ended. */
  private Mono<Void> end(CompletableFuture<Lease> request, boolean completed) {
    if (request.cancel(true) || request.isCompletedExceptionally()) {
      return Mono.empty();
    }
    if (runOrEndCalled.compareAndSet(false, true)) {
      methodReturned.complete(null);
    }

    return Mono.fromFuture(methodReturned, true)
        .then(Mono.fromFuture(() -> work.end(completed), true))
        .then(Mono.fromFuture(() -> release.releaseAsync(Futures.resultOf(request), null), true));
  }

  /** Calls the method or its fallback. */
  @SuppressWarnings("unchecked")
  private static Publisher<Object> invoke(Work source) {
    try {
      Object publisher = source.run();
      return publisher == null ? Mono.empty() : (Publisher<Object>) publisher;
    } catch (Throwable failure) {
      return Mono.error(failure);
    }
  }
}
