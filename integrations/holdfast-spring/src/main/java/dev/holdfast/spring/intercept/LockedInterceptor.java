package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.intercept.HeldLocks.Grant;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

/** Runs annotated methods under their locks. */
public final class LockedInterceptor
    implements MethodInterceptor, ApplicationListener<ContextClosedEvent> {

  private final ConfigurableListableBeanFactory beans;
  private final LockedMethods methods;
  private final GuardedCalls calls;
  private final Supplier<LockedSettings> settings;
  private final Supplier<ReleaseSettings> releaseSettings;
  private final Supplier<LockAcquirer> acquirer;
  private final Map<String, LockClient> clients = new ConcurrentHashMap<>();
  private final Semaphores semaphores = new Semaphores();

  /**
   * Creates the interceptor. Clients and settings are looked up lazily.
   *
   * @param beans provides the clients
   * @param methods parses annotations
   * @param calls tracks the calls in flight
   * @param settings the settings for all methods
   * @param releaseSettings the default for when locks are released
   * @param acquirer waits for locks
   */
  public LockedInterceptor(
      ConfigurableListableBeanFactory beans,
      LockedMethods methods,
      GuardedCalls calls,
      Supplier<LockedSettings> settings,
      Supplier<ReleaseSettings> releaseSettings,
      Supplier<LockAcquirer> acquirer) {
    this.beans = beans;
    this.methods = methods;
    this.calls = calls;
    this.settings = settings;
    this.releaseSettings = releaseSettings;
    this.acquirer = acquirer;
  }

  @Override
  public @Nullable Object invoke(MethodInvocation invocation) throws Throwable {
    Object target = invocation.getThis();
    if (target == null) {
      return invocation.proceed();
    }
    Class<?> targetClass = AopUtils.getTargetClass(target);
    Optional<LockedMethod> found = methods.find(invocation.getMethod(), targetClass);
    if (found.isEmpty()) {
      return invocation.proceed();
    }
    LockedMethod method = found.get();
    LockClient client = client(method.client());
    List<String> names = evaluateNames(method, target, invocation.getArguments(), targetClass);
    Duration wait = method.waitFor().orElseGet(() -> settings.get().defaultWait());
    if (method.result() != ResultKind.VALUE) {
      OpenTransactions.checkAsynchronous(method, releaseSettings.get().defaultRelease());
    }
    return method
        .result()
        .invoke(
            this, new LockedCall(invocation, target, method, client, names, Map.of(), wait, false));
  }

  private LockClient client(String name) {
    LockClient client = clients.get(name);
    if (client == null) {
      client =
          name.isEmpty() ? beans.getBean(LockClient.class) : beans.getBean(name, LockClient.class);
    }
    return client;
  }

  /**
   * Looks up the beans that calls need during shutdown. Spring 6.1 no longer provides a bean while
   * it destroys those that depend on it. Lazy clients are not created.
   */
  @Override
  public void onApplicationEvent(ContextClosedEvent event) {
    var unused = List.of(settings.get(), releaseSettings.get(), acquirer.get());
    String[] names = beans.getBeanNamesForType(LockClient.class, false, false);
    for (String name : names) {
      if (beans.containsSingleton(name)) {
        clients.put(name, beans.getBean(name, LockClient.class));
      }
    }
    if (clients.size() == names.length) {
      beans.getBeanProvider(LockClient.class).ifUnique(client -> clients.put("", client));
    }
  }

  private List<String> evaluateNames(
      LockedMethod method, Object target, @Nullable Object[] args, Class<?> targetClass) {
    String prefix = settings.get().keyPrefix();
    List<String> names =
        method.names().stream()
            .flatMap(template -> template.evaluate(target, args, targetClass).stream())
            .map(name -> prefix + name)
            .distinct()
            .sorted()
            .toList();
    if (names.isEmpty()) {
      throw new IllegalArgumentException(
          "%s: the collections in the names %s are empty, so there is nothing to lock"
              .formatted(method.methodName(), method.names()));
    }
    return names;
  }

  /** Runs a method whose work ends when it returns. */
  @Nullable Object invokeSync(LockedCall requested) throws Throwable {
    LockedCall call = requested.reentering(HeldLocks.find(requested));
    return invokeUnderLocks(
        OpenTransactions.keepsLocks(call, releaseSettings.get().defaultRelease())
            ? call.keepingLocks()
            : call);
  }

  private @Nullable Object invokeUnderLocks(LockedCall call) throws Throwable {
    if (call.namesToAcquire().isEmpty()) {
      return proceedInterruptibly(call, null);
    }
    Optional<Lease> acquired = acquire(call);
    if (acquired.isEmpty()) {
      return handleBusy(call);
    }
    Lease lease = acquired.get();
    Object result;
    try {
      begin(call, lease);
      result = proceedInterruptibly(call, lease);
    } catch (Throwable failure) {
      releaseUnlessKept(call, lease, failure);
      throw failure;
    }
    releaseUnlessKept(call, lease, null);
    return result;
  }

  /**
   * Invokes the method. With {@code onLost = INTERRUPT}, interrupts the thread if a lease is lost
   * meanwhile. Leases that an enclosing call holds are left to that call's own {@code onLost}
   * policy.
   */
  private static @Nullable Object proceedInterruptibly(LockedCall call, @Nullable Lease acquired)
      throws Throwable {
    List<InterruptOnLoss> interrupts =
        call.method().onLost() != OnLost.INTERRUPT
            ? List.of()
            : Stream.concat(
                    Stream.ofNullable(acquired),
                    call.reentered().entrySet().stream()
                        .filter(held -> !HeldLocks.isHeldByRunningCall(call.lockId(held.getKey())))
                        .map(Map.Entry::getValue))
                .map(InterruptOnLoss::new)
                .toList();
    try {
      return acquired == null ? call.proceedReentrant() : call.proceedWithNewLease(acquired);
    } finally {
      interrupts.forEach(InterruptOnLoss::end);
    }
  }

  /** Releases the lease now, unless this call or a nested call has handed it to a transaction. */
  private void releaseUnlessKept(LockedCall call, Lease lease, @Nullable Throwable failure) {
    KeptLocks transaction = call.findKeepingTransaction(call.namesToAcquire());
    if (transaction == null) {
      release(call, lease, failure);
      return;
    }
    transaction.releaseAtEnd(() -> release(call, lease, null));
    if (!call.keepsLocks()) {
      // A nested call has handed the lease to the transaction, but possibly only in part. Register
      // every member of a multi-lock, since the nested call may have used only one. Also request
      // the lease check at commit, which the nested call omits if it has onLost = LOG.
      Map<String, Lease> members = call.membersWith(lease);
      for (String name : call.namesToAcquire()) {
        transaction.keep(
            call.lockId(name),
            new Grant(Objects.requireNonNull(members.get(name)), call.method().exclusive()));
      }
      if (call.method().onLost() != OnLost.LOG && call.method().fenced() == null) {
        transaction.requireAtCommit(lease);
      }
    }
  }

  /** Waits for the lock; returns empty if it stayed busy. */
  Optional<Lease> acquire(LockedCall call) throws InterruptedException {
    FencedMethod fenced = call.method().fenced();
    if (fenced != null) {
      fenced.checkCallersTransaction(call.keepsLocks());
    } else {
      OpenTransactions.check(call);
    }
    try {
      return call.method().usesPermits()
          ? semaphores.tryAcquire(call, acquirer.get())
          : acquirer.get().tryAcquire(call.client(), call.lock(), call.waitFor());
    } catch (InterruptedException interrupted) {
      if (Arrays.asList(call.invocation().getMethod().getExceptionTypes())
          .contains(InterruptedException.class)) {
        throw interrupted;
      }
      Thread.currentThread().interrupt();
      CancellationException cancelled =
          new CancellationException(
              call.method().methodName() + ": interrupted while waiting for '" + call.name() + "'");
      cancelled.initCause(interrupted);
      throw cancelled;
    }
  }

  /** Requests the call's lock or permit without blocking, as {@code acquireAsync} does. */
  CompletableFuture<Lease> acquireAsync(LockedCall call) {
    return call.method().usesPermits()
        ? semaphores.acquireAsync(call)
        : call.lock().acquireAsync(call.waitFor());
  }

  LockAcquirer acquirer() {
    return acquirer.get();
  }

  /** Registers the call as in flight, until {@link #release}. */
  void begin(LockedCall call, Lease lease) {
    calls.begin(lease, call.method().result() == ResultKind.VALUE);
  }

  static @Nullable Object handleBusy(LockedCall call) throws Throwable {
    Method fallback = call.method().fallback();
    if (fallback == null && call.method().skipIfBusy()) {
      return call.invocation().getMethod().getReturnType() == Optional.class
          ? Optional.empty()
          : null;
    }
    LockNotAcquiredException failure = BusyLocks.notAcquired(call);
    if (fallback == null) {
      throw failure;
    }
    return call.invokeFallback(fallback, failure);
  }

  /**
   * Releases the lease.
   *
   * @param failure the method's exception, to which a {@code LockLostException} is added as
   *     suppressed; null if the method succeeded
   */
  void release(LockedCall call, Lease lease, @Nullable Throwable failure) {
    try {
      Releases.release(calls, call, lease, failure);
    } finally {
      calls.end(lease);
    }
  }

  /** Whether the release needs blocking calls, so that {@link #releaseAsync} cannot be used. */
  boolean requiresBlockingRelease(LockedCall call, Lease lease) {
    return Releases.mustCancelMinimumHold(calls, call, lease);
  }

  /** Like {@link #release}, without blocking. */
  CompletableFuture<Void> releaseAsync(LockedCall call, Lease lease, @Nullable Throwable failure) {
    return CompletableFuture.completedFuture(lease)
        .thenCompose(held -> Releases.releaseAsync(calls, call, held, failure))
        .whenComplete((released, problem) -> calls.end(lease));
  }
}
