package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import dev.holdfast.spring.FencingTimeouts;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.fence.FencingSupport;
import dev.holdfast.spring.fence.TestTransactions;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.held.ThreadLocks;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.function.SingletonSupplier;

/**
 * Turns an annotated method's invocation, a template call or a {@code lock()} into a {@link
 * LockedCall}. It adds the client, the settings, and the locks that the calling thread already
 * holds. Thread-safe.
 */
public final class CallResolver {
  private final ConfigurableListableBeanFactory beans;
  private final LockedMethods methods;
  private final FencingSupport fencing;
  private final Supplier<LockedSettings> settings;
  private final Supplier<ReleaseSettings> releaseSettings;
  private final Supplier<FencingTimeouts> timeouts;
  private final Supplier<TestTransactions> tests;
  private final Map<String, LockClient> clients = new ConcurrentHashMap<>();

  /** Clients and settings are looked up lazily. */
  CallResolver(
      ConfigurableListableBeanFactory beans, LockedMethods methods, FencingSupport fencing) {
    this.beans = beans;
    this.methods = methods;
    this.fencing = fencing;
    this.settings = lazily(LockedSettings.class, LockedSettings::defaults);
    this.releaseSettings = lazily(ReleaseSettings.class, ReleaseSettings::defaults);
    this.timeouts = lazily(FencingTimeouts.class, FencingTimeouts::defaults);
    this.tests = lazily(TestTransactions.class, () -> () -> false);
  }

  private <T> Supplier<T> lazily(Class<T> type, Supplier<T> defaults) {
    return SingletonSupplier.of(() -> beans.getBeanProvider(type).getIfAvailable(defaults));
  }

  /** Empty if the method has no annotation. */
  Optional<LockedCall> ofAnnotation(MethodInvocation invocation) {
    Object target = invocation.getThis();
    if (target == null) {
      return Optional.empty();
    }
    Class<?> targetClass = AopUtils.getTargetClass(target);
    LockedMethod method = methods.find(invocation.getMethod(), targetClass).orElse(null);
    if (method == null) {
      return Optional.empty();
    }
    LockClient client = client(method.declaration().client());
    List<String> names =
        method.declaration().evaluateNames(target, invocation.getArguments(), targetClass);
    if (names.isEmpty()) {
      throw new IllegalArgumentException(
          "%s: the collections in the names %s are empty, so there is nothing to lock"
              .formatted(method.methodName(), method.declaration().names()));
    }
    return Optional.of(resolve(method, client, names));
  }

  /** Also runs the checks that startup runs for an annotation. A null client is the default one. */
  public LockedCall ofTemplate(
      LockedMethod method, @Nullable LockClient client, List<String> names) {
    if (method.usesPermits()) {
      LockedMethod.rejectWithPermits(names.size() > 1, "names", method.methodName());
    }
    method.checkMinimumHold(defaultWait(), methods.reporter());
    return resolve(method, client == null ? client("") : client, names);
  }

  /** Returns the calls of a group's workers, by lock name. Looks the client up at the first. */
  public Function<String, LockedCall> ofWorker(LockedMethod method) {
    if (method.options().fenced()) {
      var _ = fencing.of(method); // Throws now if a library is missing.
    }
    Supplier<LockClient> client = SingletonSupplier.of(() -> client(""));
    return name -> newCall(method, client.get(), List.of(name));
  }

  public Duration defaultWait() {
    return settings.get().defaultWait();
  }

  /** Applies the settings. A blocking call also reenters the locks that its thread holds. */
  private LockedCall resolve(LockedMethod method, LockClient client, List<String> names) {
    LockedCall call = newCall(method, client, fullNames(names));
    Release defaultRelease = releaseSettings.get().defaultRelease();
    if (method.result() != ResultKind.VALUE) {
      OpenTransactions.checkAsynchronous(call, defaultRelease);
      // It cannot keep its lock, so a write in its caller's transaction is refused instead.
      return call.within(Map.of(), false, defaultRelease != Release.AFTER_METHOD);
    }
    Coroutines.refuseIfHeldByCoroutine(call);
    // Outside the test, the call's own transaction would end before its lock.
    boolean inTest =
        defaultRelease == Release.DEFAULT && ThreadTransaction.isOpen() && tests.get().isActive();
    return ThreadLocks.within(call, inTest ? Release.AFTER_METHOD : defaultRelease);
  }

  private LockedCall newCall(LockedMethod method, LockClient client, List<String> fullNames) {
    Duration wait = method.options().waitFor().orElse(defaultWait());
    FencedMethod fenced =
        method.options().fenced()
            ? new FencedMethod(method, fencing.of(method), client.store(), wait)
            : null;
    return new LockedCall(
        method, methods.reporter(), fenced, client, fullNames, wait, timeouts.get().maxWait());
  }

  public List<String> fullNames(List<String> names) {
    return names.size() == 1
        ? List.of(fullName(names.get(0)))
        : names.stream().map(this::fullName).distinct().sorted().toList();
  }

  public String fullName(String name) {
    return settings.get().keyPrefix() + name;
  }

  public LockClient client(String name) {
    LockClient client = clients.get(name);
    if (client == null) {
      client =
          name.isEmpty() ? beans.getBean(LockClient.class) : beans.getBean(name, LockClient.class);
    }
    return client;
  }

  /**
   * Looks up the beans that calls need from the shutdown on. Spring creates no bean meanwhile, and
   * afterwards it would create a second client. Lazy clients are not created.
   */
  void rememberBeans() {
    var _ = List.of(settings.get(), releaseSettings.get(), timeouts.get(), tests.get());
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
}
