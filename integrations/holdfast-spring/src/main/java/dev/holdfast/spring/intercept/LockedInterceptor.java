package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.declaration.DeferredWork;
import dev.holdfast.spring.declaration.LockName;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextClosedEvent;

/** Resolves the client and the names of each call, and starts its {@link LifeCycle}. */
public final class LockedInterceptor
    implements MethodInterceptor, ApplicationListener<ContextClosedEvent> {

  private final ConfigurableListableBeanFactory beans;
  final LockedMethods methods;
  final Acquisition acquisition;
  private final Supplier<LockedSettings> settings;
  private final Supplier<ReleaseSettings> releaseSettings;
  private final Map<String, LockClient> clients = new ConcurrentHashMap<>();

  /** Clients and settings are looked up lazily. */
  public LockedInterceptor(
      ConfigurableListableBeanFactory beans,
      LockedMethods methods,
      GuardedCalls calls,
      Supplier<LockedSettings> settings,
      Supplier<ReleaseSettings> releaseSettings,
      Supplier<LockAcquirer> acquirer) {
    this.beans = beans;
    this.methods = methods;
    this.acquisition = new Acquisition(calls, new Semaphores(), acquirer);
    this.settings = settings;
    this.releaseSettings = releaseSettings;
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
    LockClient client = client(method.declaration().client());
    @Nullable Object[] args = invocation.getArguments();
    List<LockName> templates = method.declaration().names();
    List<String> names =
        templates.stream().flatMap(it -> it.evaluate(target, args, targetClass).stream()).toList();
    if (names.isEmpty()) {
      throw new IllegalArgumentException(
          "%s: the collections in the names %s are empty, so there is nothing to lock"
              .formatted(method.methodName(), templates));
    }
    return start(resolve(method, client, names), invocation);
  }

  /**
   * Like {@link #resolve}, for a call that startup has not checked, and that may name no client.
   */
  LockedCall resolveTemplate(LockedMethod method, @Nullable LockClient client, List<String> names) {
    method.checkMinimumHold(defaultWait());
    return resolve(method, client == null ? client("") : client, names);
  }

  /** Like {@link #describe}, with the default client. */
  LockedCall describeTemplate(LockedMethod method, List<String> names) {
    return describe(method, client(""), names);
  }

  /** Applies the settings, and ignores what the thread holds. */
  private LockedCall describe(LockedMethod method, LockClient client, List<String> names) {
    String prefix = settings.get().keyPrefix();
    List<String> fullNames = names.stream().map(it -> prefix + it).distinct().sorted().toList();
    Duration wait = method.options().waitFor().orElse(defaultWait());
    return new LockedCall(method, client, fullNames, Map.of(), wait, false);
  }

  Duration defaultWait() {
    return settings.get().defaultWait();
  }

  /** Applies the settings. A blocking call also reenters the locks that its thread holds. */
  private LockedCall resolve(LockedMethod method, LockClient client, List<String> names) {
    LockedCall call = describe(method, client, names);
    Release defaultRelease = releaseSettings.get().defaultRelease();
    if (method.result() != ResultKind.VALUE) {
      OpenTransactions.checkAsynchronous(method, defaultRelease);
      return call;
    }
    Coroutines.refuseIfHeldByCoroutine(call);
    return call.within(HeldLocks.find(call), OpenTransactions.keepsLocks(call, defaultRelease));
  }

  @Nullable Object start(LockedCall call, MethodInvocation invocation) throws Throwable {
    LockedMethod method = call.method();
    LifeCycle cycle = new LifeCycle(call, invocation, acquisition);
    return switch (method.result()) {
      case VALUE -> {
        Object result = cycle.runBlocking();
        DeferredWork.warnIfAsynchronous(result, method.methodName(), method.reporter());
        yield result;
      }
      case MONO, FLUX -> ReactiveCalls.publisher(cycle);
      case FLOW -> Coroutines.support().lockedFlow(new CoroutineCall(cycle));
      case SUSPEND -> {
        HeldLocks.refuseIfHeld(call);
        yield Coroutines.support().invokeSuspending(new CoroutineCall(cycle));
      }
      case STAGE -> {
        Coroutines.refuseIfHeldByCoroutine(call);
        HeldLocks.refuseIfHeld(call);
        yield cycle.runBlocking();
      }
    };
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
    if (event.getApplicationContext().getAutowireCapableBeanFactory() == beans) {
      acquisition.calls().closing = true;
    }
    var unused = List.of(settings.get(), releaseSettings.get(), acquisition.acquirer().get());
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

  /** With an asynchronous multicaster, the event could arrive after the beans are destroyed. */
  @Override
  public boolean supportsAsyncExecution() {
    return false;
  }
}
