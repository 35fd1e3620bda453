package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.held.LockedCall;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.ProxyMethodInvocation;
import org.springframework.aop.interceptor.ExposeInvocationInterceptor;

/** Adapts the {@link LifeCycle} for {@link CoroutineSupport}. No step blocks. */
public record CoroutineCall(LifeCycle cycle) {

  /** The locks that the call asks for. */
  public LockedCall locks() {
    return cycle.call();
  }

  /** A copy of the arguments. The last one of a {@code suspend} function is its continuation. */
  public @Nullable Object[] arguments() {
    return cycle.invocation().getArguments().clone();
  }

  /**
   * Starts an execution that acquires only the locks that the coroutine does not hold yet.
   *
   * @param held the leases that the coroutine already holds, by lock name
   */
  public CoroutineCall narrow(Map<String, Lease> held) {
    LockedCall narrowed = locks().within(held, false, false);
    return new CoroutineCall(new LifeCycle(narrowed, cycle.invocation(), cycle.acquisition()));
  }

  /**
   * Requests the lock or permit. Cancelling the future withdraws the request.
   *
   * @param observation the parent of the wait's observation
   */
  public CompletableFuture<Lease> acquire(@Nullable Object observation) {
    CompletableFuture<Lease> request = cycle.acquisition().acquireAsync(locks());
    var _ = cycle.acquisition().observe(locks(), request, observation);
    return request;
  }

  /** Releases the lease. This frame shows {@code Caller} that the application has not done so. */
  public CompletableFuture<Void> release(Lease lease) {
    return cycle.release().releaseAsync(lease, null);
  }

  /** Invokes the next advice or the function, with these arguments and this lease. */
  public @Nullable Object proceed(@Nullable Object[] arguments, @Nullable Lease lease)
      throws Throwable {
    @Nullable Object[] filled =
        lease == null ? arguments : locks().method().withLease(arguments, () -> lease);
    // Expose the invocation on this thread again. AspectJ advice reads it from a thread-local,
    // which Spring's proxy has cleared by the time that the coroutine gets here.
    return ExposeInvocationInterceptor.INSTANCE.invoke(
        ((ProxyMethodInvocation) cycle.invocation()).invocableClone(filled));
  }

  /** Invokes the fallback of a function that does not suspend; null if the call is skipped. */
  public @Nullable Object invokeFallback(LockNotAcquiredException busy) throws Throwable {
    return cycle.onBusy(busy);
  }
}
