package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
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

/**
 * Guarded methods that return a publisher: every subscription takes the lock, without blocking a
 * thread, and holds it until it ends or is cancelled.
 */
final class ReactiveCalls {

  /** Where Micrometer keeps the observation of a subscriber. */
  private static final String OBSERVATION_KEY = "micrometer.observation";

  /** In the context of work under a lock, whose nested calls are admitted during a shutdown. */
  private static final String LOCKED_KEY = "holdfast.locked";

  /** Tells a lock that was not to be had from the same failure within the work. */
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
   * A lease that is asked for. It is there before the lease is, so that a cancellation can't miss a
   * grant that arrives at the same moment.
   */
  private static final class LeaseRequest {

    private final CompletableFuture<Lease> lease;
    // Set by who is first: the method, which then runs, or the end, and then it never does.
    private final AtomicBoolean claimed = new AtomicBoolean();
    private final CompletableFuture<@Nullable Void> returned = new CompletableFuture<>();

    LeaseRequest(CompletableFuture<Lease> lease) {
      this.lease = lease;
    }

    Mono<Lease> granted(LockAcquirer acquirer, LockedCall call) {
      return Mono.deferContextual(
              context -> {
                Object parent = context.getOrDefault(OBSERVATION_KEY, null);
                // A cancellation leaves the future alone: the end looks after it.
                return Mono.fromFuture(
                    acquirer.observe(call.client(), call.name(), lease, parent), true);
              })
          .onErrorMap(LockNotAcquiredException.class, LockBusyException::new);
    }

    /** Calls the method, unless this has ended. */
    Publisher<Object> run(Supplier<Publisher<Object>> method) {
      if (!claimed.compareAndSet(false, true)) {
        return Mono.empty();
      }
      try {
        return method.get();
      } finally {
        returned.complete(null);
      }
    }

    /** Takes the question back, or releases what was granted once the method has returned. */
    Mono<Void> end(Function<Lease, Mono<Void>> release) {
      if (lease.cancel(true) || lease.isCompletedExceptionally()) {
        return Mono.empty();
      }
      if (claimed.compareAndSet(false, true)) {
        returned.complete(null);
      }
      return Mono.fromFuture(returned, true).then(Mono.defer(() -> release.apply(lease.join())));
    }
  }

  static Mono<?> mono(LockedInterceptor interceptor, LockedCall call) {
    return Mono.deferContextual(
        context -> lockedMono(interceptor, context.hasKey(LOCKED_KEY) ? call.asNested() : call));
  }

  static Flux<?> flux(LockedInterceptor interceptor, LockedCall call) {
    return Flux.deferContextual(
        context -> lockedFlux(interceptor, context.hasKey(LOCKED_KEY) ? call.asNested() : call));
  }

  private static Mono<Object> lockedMono(LockedInterceptor interceptor, LockedCall call) {
    return Mono.usingWhen(
            requestLease(interceptor, call),
            request ->
                request
                    .granted(interceptor.acquirer(), call)
                    .flatMap(
                        lease ->
                            Mono.from(request.run(() -> invokeMethod(interceptor, call, lease)))),
            request -> request.end(lease -> release(interceptor, call, lease)))
        .contextWrite(context -> context.put(LOCKED_KEY, true))
        .onErrorResume(LockBusyException.class, busy -> Mono.from(handleBusy(call, busy)));
  }

  private static Flux<Object> lockedFlux(LockedInterceptor interceptor, LockedCall call) {
    return Flux.usingWhen(
            requestLease(interceptor, call),
            request ->
                request
                    .granted(interceptor.acquirer(), call)
                    .flatMapMany(
                        lease -> request.run(() -> invokeMethod(interceptor, call, lease))),
            request -> request.end(lease -> release(interceptor, call, lease)))
        .contextWrite(context -> context.put(LOCKED_KEY, true))
        .onErrorResume(LockBusyException.class, busy -> handleBusy(call, busy));
  }

  /** Asks at each subscription, and as a callable: no cancellation comes between it and its end. */
  private static Mono<LeaseRequest> requestLease(LockedInterceptor interceptor, LockedCall call) {
    return Mono.fromCallable(
        () -> {
          interceptor.refuseIfStopping(call);
          return new LeaseRequest(call.lock().acquireAsync(call.waitFor()));
        });
  }

  @SuppressWarnings("unchecked")
  private static Publisher<Object> invokeMethod(
      LockedInterceptor interceptor, LockedCall call, Lease lease) {
    // Each subscription is a call of its own.
    MethodInvocation invocation =
        call.invocation() instanceof ProxyMethodInvocation proxied
            ? proxied.invocableClone(call.invocation().getArguments().clone())
            : call.invocation();
    LockedCall subscriptionCall =
        new LockedCall(
            invocation,
            call.target(),
            call.method(),
            call.client(),
            call.name(),
            call.waitFor(),
            call.nested());
    try {
      interceptor.begin(call, lease);
      Object publisher = subscriptionCall.proceedHolding(lease);
      return publisher == null ? Mono.empty() : (Publisher<Object>) publisher;
    } catch (Throwable failure) {
      return Mono.error(failure);
    }
  }

  private static Mono<Void> release(LockedInterceptor interceptor, LockedCall call, Lease lease) {
    if (!interceptor.releaseBlocks(call, lease)) {
      return Mono.fromFuture(interceptor.releaseAsync(call, lease, null), true);
    }
    return Mono.<Void>fromRunnable(() -> interceptor.release(call, lease, null))
        .subscribeOn(Schedulers.boundedElastic());
  }

  @SuppressWarnings("unchecked")
  private static Publisher<Object> handleBusy(LockedCall call, LockBusyException busy) {
    Method fallback = call.method().fallback();
    if (fallback == null) {
      return call.method().skip() ? Mono.empty() : Mono.error(busy.failure);
    }
    try {
      Object publisher = call.invokeFallback(fallback, busy.failure);
      return publisher == null ? Mono.empty() : (Publisher<Object>) publisher;
    } catch (Throwable failure) {
      return Mono.error(failure);
    }
  }
}
