package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.reactive.CallersTransaction;
import dev.holdfast.spring.reactive.LockedWork;
import java.lang.reflect.Method;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Publisher;
import org.springframework.aop.ProxyMethodInvocation;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;
import reactor.util.context.ContextView;

/**
 * Runs {@code @Locked} methods that return a publisher. Every subscription acquires the lock
 * without blocking a thread. The lock is released when the subscription has terminated or been
 * cancelled, and its {@linkplain LockedWork writes have ended}.
 */
final class ReactiveCalls {

  /** The Reactor context key of Micrometer's current observation. */
  static final String OBSERVATION_KEY = "micrometer.observation";

  /**
   * Distinguishes a busy lock from a {@link LockNotAcquiredException} that the method itself
   * raises.
   */
  private static final class LockBusyException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final transient LockNotAcquiredException failure;

    LockBusyException(LockNotAcquiredException failure) {
      super(null, failure, false, false);
      this.failure = failure;
    }
  }

  private ReactiveCalls() {}

  /**
   * A pending acquisition. Reactor manages this object as the resource, rather than the lease, so
   * that a subscription that is cancelled just as the lock is granted still releases it.
   */
  private static final class LeaseRequest {

    private final CompletableFuture<Lease> lease;
    private final LockedWork work;
    // Set by run() or end(), whichever comes first. If end() wins, the method is never invoked.
    private final AtomicBoolean runOrEndCalled = new AtomicBoolean();
    private final CompletableFuture<@Nullable Void> methodReturned = new CompletableFuture<>();

    LeaseRequest(CompletableFuture<Lease> lease, LockedWork work) {
      this.lease = lease;
      this.work = work;
    }

    Mono<Lease> granted(LockAcquirer acquirer, LockedCall call) {
      return Mono.deferContextual(
              context -> {
                Object parent = context.getOrDefault(OBSERVATION_KEY, null);
                // Cancelling the subscription does not cancel the future; end() does that.
                return Mono.fromFuture(
                    acquirer.observe(call.client(), call.name(), lease, parent), true);
              })
          .onErrorMap(LockNotAcquiredException.class, LockBusyException::new);
    }

    /** Invokes the method, unless {@link #end} was called first. */
    Publisher<Object> run(Supplier<Publisher<Object>> method) {
      if (!runOrEndCalled.compareAndSet(false, true)) {
        return Mono.empty();
      }
      try {
        return method.get();
      } finally {
        methodReturned.complete(null);
      }
    }

    /** Cancels the request, or releases the granted lease once the work has ended. */
    Mono<Void> end(boolean completed, Function<Lease, Mono<Void>> release) {
      if (lease.cancel(true) || lease.isCompletedExceptionally()) {
        return Mono.empty();
      }
      if (runOrEndCalled.compareAndSet(false, true)) {
        methodReturned.complete(null);
      }
      return Mono.fromFuture(methodReturned, true)
          .then(Mono.fromFuture(() -> work.end(completed), true))
          .then(Mono.defer(() -> release.apply(lease.join())));
    }
  }

  static Mono<?> mono(LockedInterceptor interceptor, LockedCall call) {
    return Mono.deferContextual(context -> lockedMono(interceptor, call, newWork(call, context)));
  }

  static Flux<?> flux(LockedInterceptor interceptor, LockedCall call) {
    return Flux.deferContextual(context -> lockedFlux(interceptor, call, newWork(call, context)));
  }

  private static LockedWork newWork(LockedCall call, ContextView context) {
    if (call.method().expectsCommitBeforeRelease()) {
      CallersTransaction.check(context, call.method().methodName());
    }
    return new LockedWork(context);
  }

  private static Mono<Object> lockedMono(
      LockedInterceptor interceptor, LockedCall call, LockedWork work) {
    Function<Lease, Mono<Void>> release = lease -> release(interceptor, call, lease);
    return Mono.usingWhen(
            requestLease(interceptor, call, work),
            request ->
                request
                    .granted(interceptor.acquirer(), call)
                    .flatMap(lease -> Mono.fromFuture(work.deferDisconnect()).thenReturn(lease))
                    .flatMap(
                        lease ->
                            Mono.from(request.run(() -> invokeMethod(interceptor, call, lease)))),
            request -> request.end(true, release),
            (request, failure) -> request.end(false, release),
            request -> request.end(false, release))
        .contextWrite(work::addTo)
        .onErrorResume(LockBusyException.class, busy -> Mono.from(handleBusy(call, busy)));
  }

  private static Flux<Object> lockedFlux(
      LockedInterceptor interceptor, LockedCall call, LockedWork work) {
    Function<Lease, Mono<Void>> release = lease -> release(interceptor, call, lease);
    return Flux.usingWhen(
            requestLease(interceptor, call, work),
            request ->
                request
                    .granted(interceptor.acquirer(), call)
                    .flatMapMany(
                        lease -> request.run(() -> invokeMethod(interceptor, call, lease))),
            request -> request.end(true, release),
            (request, failure) -> request.end(false, release),
            request -> request.end(false, release))
        .contextWrite(work::addTo)
        .onErrorResume(LockBusyException.class, busy -> handleBusy(call, busy));
  }

  /**
   * Starts a request for each subscription. A callable is used so that a cancellation cannot occur
   * between starting the request and registering its cleanup.
   */
  private static Mono<LeaseRequest> requestLease(
      LockedInterceptor interceptor, LockedCall call, LockedWork work) {
    return Mono.fromCallable(() -> new LeaseRequest(interceptor.acquireAsync(call), work));
  }

  @SuppressWarnings("unchecked")
  private static Publisher<Object> invokeMethod(
      LockedInterceptor interceptor, LockedCall call, Lease lease) {
    // Each subscription needs its own copy of the invocation.
    MethodInvocation invocation =
        call.invocation() instanceof ProxyMethodInvocation proxied
            ? proxied.invocableClone(call.invocation().getArguments().clone())
            : call.invocation();
    LockedCall subscriptionCall = call.withInvocation(invocation);
    try {
      interceptor.begin(call, lease);
      Object publisher = subscriptionCall.proceedWithNewLease(lease);
      return publisher == null ? Mono.empty() : (Publisher<Object>) publisher;
    } catch (Throwable failure) {
      return Mono.error(failure);
    }
  }

  private static Mono<Void> release(LockedInterceptor interceptor, LockedCall call, Lease lease) {
    if (!interceptor.requiresBlockingRelease(call, lease)) {
      return Mono.fromFuture(interceptor.releaseAsync(call, lease, null), true);
    }
    return Mono.<Void>fromRunnable(() -> interceptor.release(call, lease, null))
        .subscribeOn(Schedulers.boundedElastic());
  }

  @SuppressWarnings("unchecked")
  private static Publisher<Object> handleBusy(LockedCall call, LockBusyException busy) {
    Method fallback = call.method().fallback();
    if (fallback == null) {
      return call.method().skipIfBusy() ? Mono.empty() : Mono.error(busy.failure);
    }
    try {
      Object publisher = call.invokeFallback(fallback, busy.failure);
      return publisher == null ? Mono.empty() : (Publisher<Object>) publisher;
    } catch (Throwable failure) {
      return Mono.error(failure);
    }
  }
}
