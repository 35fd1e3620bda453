package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.declaration.ResultKind;
import dev.holdfast.spring.held.HeldLocks;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.support.Caller;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.aopalliance.intercept.MethodInvocation;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/**
 * Turns an annotated method's invocation, a template call or a {@code lock()} into a {@link
 * LockedCall}. It adds the client, the settings, and the locks that the calling thread already
 * holds. Thread-safe.
 */
public final class CallResolver {
  private final ConfigurableListableBeanFactory beans;
  private final LockedMethods methods;
  private final Supplier<LockedSettings> settings;
  private final Supplier<ReleaseSettings> releaseSettings;
  private final Map<String, LockClient> clients = new ConcurrentHashMap<>();

  /** Clients and settings are looked up lazily. */
  CallResolver(
      ConfigurableListableBeanFactory beans,
      LockedMethods methods,
      Supplier<LockedSettings> settings,
      Supplier<ReleaseSettings> releaseSettings) {
    this.beans = beans;
    this.methods = methods;
    this.settings = settings;
    this.releaseSettings = releaseSettings;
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

  /**
   * Resolves a call or lock of the template.
   *
   * @param propagation that of the work's own transaction; null if it is unknown
   * @param client null for the only or primary one
   */
  public LockedCall ofTemplate(
      Caller caller,
      LockOptions options,
      @Nullable Integer propagation,
      @Nullable LockClient client,
      List<String> names) {
    if (options.permits() > 0) {
      LockedMethod.rejectWithPermits(names.size() > 1, "names", caller.place());
    }
    LockedMethod method = methods.templateCall(caller, options, propagation);
    method.checkMinimumHold(defaultWait());
    return resolve(method, client == null ? client("") : client, names);
  }

  /** The caller is starting a member of a partition group. */
  public LockedMethod ofWorker(Caller caller, boolean fenced) {
    LockOptions.Builder options = new LockOptions.Builder();
    options.fenced(fenced);
    return methods.templateCall(caller, options.build(), null);
  }

  public Duration defaultWait() {
    return settings.get().defaultWait();
  }

  /** Applies the settings. A blocking call also reenters the locks that its thread holds. */
  private LockedCall resolve(LockedMethod method, LockClient client, List<String> names) {
    Duration wait = method.options().waitFor().orElse(defaultWait());
    LockedCall call = new LockedCall(method, client, fullNames(names), Map.of(), wait, false);
    Release defaultRelease = releaseSettings.get().defaultRelease();
    if (method.result() != ResultKind.VALUE) {
      OpenTransactions.checkAsynchronous(method, defaultRelease);
      return call;
    }
    Coroutines.refuseIfHeldByCoroutine(call);
    return call.within(HeldLocks.find(call), OpenTransactions.keepsLocks(call, defaultRelease));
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
   * Looks up the beans that calls need during shutdown. Spring 6.1 no longer provides a bean while
   * it destroys those that depend on it. Lazy clients are not created.
   */
  void rememberBeans() {
    var _ = List.of(settings.get(), releaseSettings.get());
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
