package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.declaration.DeferredWork;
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
import java.util.stream.Stream;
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
  private final LifeCycle.Services services;
  private final Supplier<LockedSettings> settings;
  private final Supplier<ReleaseSettings> releaseSettings;
  private final Map<String, LockClient> clients = new ConcurrentHashMap<>();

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
    this.services = new LifeCycle.Services(calls, new Semaphores(), acquirer);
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
    List<String> names = evaluateNames(method, target, invocation.getArguments(), targetClass);
    Duration wait = method.options().waitFor().orElseGet(() -> settings.get().defaultWait());
    return start(new LockedCall(invocation, target, method, client, names, Map.of(), wait, false));
  }

  /** Runs a call of the template, whose names need no evaluation. */
  @Nullable Object invoke(
      TemplateCall call, LockedMethod method, @Nullable LockClient given, List<String> names)
      throws Throwable {
    method.checkMinimumHold(settings.get().defaultWait());
    LockClient client = given == null ? client("") : given;
    Duration wait = method.options().waitFor().orElseGet(() -> settings.get().defaultWait());
    return start(
        new LockedCall(
            call, call, method, client, withPrefix(names.stream()), Map.of(), wait, false));
  }

  private List<String> withPrefix(Stream<String> names) {
    String prefix = settings.get().keyPrefix();
    return names.map(name -> prefix + name).distinct().sorted().toList();
  }

  private @Nullable Object start(LockedCall call) throws Throwable {
    LockedMethod method = call.method();
    Release defaultRelease = releaseSettings.get().defaultRelease();
    if (method.result() == ResultKind.VALUE) {
      Coroutines.refuseIfHeldByCoroutine(call);
      LockedCall nested =
          call.within(HeldLocks.find(call), OpenTransactions.keepsLocks(call, defaultRelease));
      Object result = new LifeCycle(services, nested).runBlocking();
      DeferredWork.warnIfAsynchronous(result, method.methodName(), method.reporter());
      return result;
    }
    OpenTransactions.checkAsynchronous(method, defaultRelease);
    LifeCycle cycle = new LifeCycle(services, call);
    return switch (method.result()) {
      case MONO, FLUX -> ReactiveCalls.publisher(cycle);
      case FLOW -> Coroutines.support().lockedFlow(new CoroutineCall(cycle));
      case SUSPEND -> {
        HeldLocks.refuseIfHeld(call);
        yield Coroutines.support().invokeSuspending(new CoroutineCall(cycle));
      }
      default -> {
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
      services.calls().closing = true;
    }
    var unused = List.of(settings.get(), releaseSettings.get(), services.acquirer().get());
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

  private List<String> evaluateNames(
      LockedMethod method, Object target, @Nullable Object[] args, Class<?> targetClass) {
    List<String> names =
        withPrefix(
            method.declaration().names().stream()
                .flatMap(template -> template.evaluate(target, args, targetClass).stream()));
    if (names.isEmpty()) {
      throw new IllegalArgumentException(
          "%s: the collections in the names %s are empty, so there is nothing to lock"
              .formatted(method.methodName(), method.declaration().names()));
    }
    return names;
  }
}
