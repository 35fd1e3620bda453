package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.IfBusy;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.fence.Fencing;
import dev.holdfast.spring.intercept.LockedMethod.Result;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodClassKey;
import org.springframework.core.ReactiveAdapterRegistry;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/** Finds, reads and checks the annotations of methods, each once. */
public final class LockedMethods {

  private final ConfigurableBeanFactory beans;
  private final Supplier<Fencing> fencing;
  private final Map<MethodClassKey, Optional<LockedMethod>> known = new ConcurrentHashMap<>();

  /**
   * Reads nothing yet.
   *
   * @param beans resolves placeholders and references to beans
   */
  public LockedMethods(ConfigurableBeanFactory beans) {
    this.beans = beans;
    this.fencing = SingletonSupplier.of(() -> new Fencing((ListableBeanFactory) beans));
  }

  /**
   * What a method's annotation says.
   *
   * @return empty if it has none
   * @throws LockedDeclarationException if it can't work as it is written
   */
  Optional<LockedMethod> find(Method method, Class<?> targetClass) {
    if (method.getDeclaringClass() == Object.class) {
      return Optional.empty();
    }
    MethodClassKey key = new MethodClassKey(method, targetClass);
    Optional<LockedMethod> found = known.get(key);
    if (found == null) {
      Method specific = AopUtils.getMostSpecificMethod(method, targetClass);
      found =
          Optional.ofNullable(annotation(specific, targetClass))
              .map(locked -> read(locked, specific, targetClass));
      known.put(key, found);
    }
    return found;
  }

  /** The annotation of a method, or of its class; null if there is none. */
  static @Nullable Locked annotation(Method method, Class<?> targetClass) {
    Locked own = AnnotatedElementUtils.findMergedAnnotation(method, Locked.class);
    if (own != null
        || !Modifier.isPublic(method.getModifiers())
        || method.isSynthetic()
        // A log that shows the object must not wait for its lock.
        || ReflectionUtils.isObjectMethod(method)) {
      return own;
    }
    return AnnotatedElementUtils.findMergedAnnotation(targetClass, Locked.class);
  }

  private LockedMethod read(Locked locked, Method method, Class<?> targetClass) {
    String where = where(method, targetClass);
    boolean scheduled =
        AnnotatedElementUtils.hasAnnotation(method, Scheduled.class)
            || AnnotatedElementUtils.hasAnnotation(
                method, org.springframework.scheduling.annotation.Schedules.class);
    Result result = result(method, where);
    boolean skip = locked.ifBusy() == IfBusy.SKIP || (locked.ifBusy() == IfBusy.AUTO && scheduled);
    Class<?> type = method.getReturnType();
    if (skip && type.isPrimitive() && type != void.class) {
      throw new LockedDeclarationException(
          where
              + ": a skipped call has no "
              + type
              + " to return; return an object or void, or use ifBusy = THROW");
    }
    if (locked.onLost() == OnLost.INTERRUPT && result != Result.VALUE) {
      throw new LockedDeclarationException(
          where
              + ": onLost = INTERRUPT has no thread to interrupt, because the method is"
              + " asynchronous");
    }
    if (!locked.client().isEmpty() && !beans.containsBean(locked.client())) {
      throw new LockedDeclarationException(
          where + ": there is no bean '" + locked.client() + "' for its client");
    }
    Optional<Duration> wait = duration(locked.waitFor(), "waitFor", where);
    Optional<Duration> lease =
        duration(locked.lease(), "lease", where).map(it -> positive(it, where));
    Optional<Duration> atLeast = duration(locked.atLeast(), "atLeast", where);
    if (lease.isPresent() && atLeast.isPresent() && atLeast.get().compareTo(lease.get()) > 0) {
      throw new LockedDeclarationException(
          where
              + ": the lease time "
              + DurationText.of(lease.get())
              + " is shorter than atLeast "
              + DurationText.of(atLeast.get()));
    }
    return new LockedMethod(
        where,
        new LockName(resolved(locked.name(), where), where, method, beans, locked.fenced()),
        wait.isEmpty() && scheduled ? Optional.of(Duration.ZERO) : wait,
        lease,
        atLeast,
        locked.mode(),
        locked.fair(),
        skip,
        OpenTransactions.suspendedBy(method, targetClass),
        locked.refreshEntities(),
        locked.onLost(),
        fallback(locked, method, targetClass),
        leaseParameter(method, where),
        result,
        locked.client(),
        locked.fenced() ? fenced(method, targetClass, result) : null);
  }

  private FencedMethod fenced(Method method, Class<?> targetClass, Result result) {
    String where = where(method, targetClass);
    if (!ClassUtils.isPresent(
        "org.springframework.jdbc.core.JdbcTemplate", beans.getBeanClassLoader())) {
      throw new LockedDeclarationException(
          where + " cannot be fenced: spring-jdbc is not on the class path");
    }
    if (result != Result.VALUE) {
      throw FencedMethod.refusal(
          where,
          "the work behind a future, Mono or Flux can run on other threads. Call a synchronous"
              + " fenced method from that work");
    }
    return new FencedMethod(fencing.get(), method, targetClass, where);
  }

  static String where(Method method, Class<?> targetClass) {
    return targetClass.getSimpleName()
        + "."
        + method.getName()
        + Arrays.stream(method.getParameterTypes())
            .map(Class::getSimpleName)
            .collect(Collectors.joining(", ", "(", ")"));
  }

  private static Result result(Method method, String where) {
    Class<?> type = method.getReturnType();
    if (Arrays.stream(method.getParameterTypes())
        .anyMatch(it -> it.getName().equals("kotlin.coroutines.Continuation"))) {
      throw new LockedDeclarationException(
          where
              + ": @Locked does not support a suspend function, whose work continues after"
              + " it returns; call the lock's acquireAsync inside it");
    }
    if (CompletionStage.class.isAssignableFrom(type)) {
      if (!type.isAssignableFrom(CompletableFuture.class)) {
        throw new LockedDeclarationException(
            where + ": return a CompletionStage or a CompletableFuture, not a " + type.getName());
      }
      return Result.STAGE;
    }
    if (Future.class.isAssignableFrom(type)) {
      if (AnnotatedElementUtils.hasAnnotation(method, Async.class)) {
        return Result.STAGE;
      }
      throw new LockedDeclarationException(
          where
              + ": a "
              + type.getSimpleName()
              + " has no completion callback; return a CompletableFuture");
    }
    if (type.getName().equals("reactor.core.publisher.Mono")) {
      return Result.MONO;
    }
    if (type.getName().equals("reactor.core.publisher.Flux")) {
      return Result.FLUX;
    }
    if (type != Object.class
        && ReactiveAdapterRegistry.getSharedInstance().getAdapter(type) != null) {
      throw new LockedDeclarationException(
          where + ": return a Mono or a Flux; " + type.getName() + " is not supported");
    }
    return Result.VALUE;
  }

  private static int leaseParameter(Method method, String where) {
    int found = -1;
    Class<?>[] types = method.getParameterTypes();
    for (int i = 0; i < types.length; i++) {
      if (types[i] == Lease.class) {
        if (found >= 0) {
          throw new LockedDeclarationException(where + ": only one Lease parameter is allowed");
        }
        found = i;
      }
    }
    return found;
  }

  /** The method that is called instead where the lock is busy; null if there is none. */
  static @Nullable Method fallback(Locked locked, Method method, Class<?> targetClass) {
    String name = locked.fallback();
    if (name.isEmpty()) {
      return null;
    }
    Class<?>[] same = method.getParameterTypes();
    Class<?>[] more = Arrays.copyOf(same, same.length + 1);
    more[same.length] = LockNotAcquiredException.class;
    Method found = ReflectionUtils.findMethod(targetClass, name, more);
    if (found == null) {
      found = ReflectionUtils.findMethod(targetClass, name, same);
    }
    if (found == null || !method.getReturnType().isAssignableFrom(found.getReturnType())) {
      throw new LockedDeclarationException(
          where(method, targetClass)
              + ": there is no fallback '"
              + name
              + "' with the same parameters, optionally followed by a"
              + " LockNotAcquiredException, that returns a "
              + method.getReturnType().getSimpleName());
    }
    found.trySetAccessible();
    return found;
  }

  private String resolved(String text, String where) {
    try {
      String resolved = beans.resolveEmbeddedValue(text);
      return resolved == null ? "" : resolved;
    } catch (IllegalArgumentException unknown) {
      throw new LockedDeclarationException(where + ": " + unknown.getMessage());
    }
  }

  private Optional<Duration> duration(String text, String what, String where) {
    String resolved = resolved(text, where);
    if (resolved.isBlank()) {
      return Optional.empty();
    }
    try {
      return Optional.of(DurationText.parse(what, resolved));
    } catch (IllegalArgumentException malformed) {
      throw new LockedDeclarationException(where + ": " + malformed.getMessage());
    }
  }

  private static Duration positive(Duration lease, String where) {
    if (lease.toMillis() < 1) {
      throw new LockedDeclarationException(
          where + ": the lease time " + DurationText.of(lease) + " is too short");
    }
    return lease;
  }
}
