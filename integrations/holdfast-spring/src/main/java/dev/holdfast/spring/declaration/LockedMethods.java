package dev.holdfast.spring.declaration;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.IfBusy;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockedMethod.Declaration;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.fence.Fencing;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Caller;
import dev.holdfast.spring.support.Switches;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.SingletonSupplier;

/** Finds, parses and validates the annotations of methods, and caches the results. */
public final class LockedMethods {

  /** The name of the template's class and bean. */
  public static final String TEMPLATE = "dev.holdfast.spring.HoldfastTemplate";

  private static final Pattern POSITIVE_NUMBER = Pattern.compile("0*[1-9][0-9]{0,8}");

  private final ConfigurableBeanFactory beans;
  private final BooleanSupplier coroutinesSupported;
  private final Supplier<Fencing> fencing;
  private final Reporter reporter;
  private final boolean fencesTemplate;

  /** By caller and propagation, so the size of the application's code bounds it. */
  private final Map<Map.Entry<Caller, Integer>, FencedMethod> fencedCalls =
      new ConcurrentHashMap<>();

  private final Map<MethodClassKey, Optional<LockedMethod>> cache = new ConcurrentHashMap<>();

  /**
   * Creates an empty cache.
   *
   * @param beans resolves placeholders and bean references
   * @param coroutinesSupported whether the application has {@code holdfast-kotlin}
   */
  public LockedMethods(ConfigurableBeanFactory beans, BooleanSupplier coroutinesSupported) {
    this.beans = beans;
    this.coroutinesSupported = coroutinesSupported;
    this.fencing = SingletonSupplier.of(() -> new Fencing((ListableBeanFactory) beans));
    this.reporter = Reporter.of(beans);
    this.fencesTemplate = Switches.isOn(beans, Switches.FENCED_TEMPLATE);
  }

  /**
   * Describes a call of the template.
   *
   * @param declared the propagation of the work's own transaction; null if that is unknown
   */
  public LockedMethod templateCall(Caller caller, LockOptions options, @Nullable Integer declared) {
    // Like MANDATORY, unknown work may begin no transaction, and may join a completed one.
    int propagation = declared == null ? TransactionDefinition.PROPAGATION_MANDATORY : declared;
    boolean suspends =
        propagation == TransactionDefinition.PROPAGATION_REQUIRES_NEW
            || propagation == TransactionDefinition.PROPAGATION_NOT_SUPPORTED;
    FencedMethod fenced = options.fenced() ? fencedTemplateCall(caller, propagation) : null;
    return new LockedMethod(
        caller.place(), options, Declaration.NONE, suspends, declared == null, fenced, reporter);
  }

  /** The counterpart of a fenced method for the template calls of one caller. */
  private FencedMethod fencedTemplateCall(Caller caller, int propagation) {
    if (!fencesTemplate) {
      throw new LockedDeclarationException(
          "%s cannot be fenced: set %s=true, so that data sources get their proxies at startup"
              .formatted(caller.place(), Switches.FENCED_TEMPLATE));
    }
    return fencedCalls.computeIfAbsent(
        Map.entry(caller, propagation),
        key -> {
          Fencing attached = fencing(caller.place());
          return new FencedMethod(attached, caller.type(), propagation, caller.place());
        });
  }

  /** Returns the application's fencing, or throws if it lacks the library for that. */
  public Fencing fencing(String methodName) {
    if (!ClassUtils.isPresent(
        "org.springframework.jdbc.core.JdbcTemplate", beans.getBeanClassLoader())) {
      throw new LockedDeclarationException(
          methodName + " cannot be fenced: spring-jdbc is not on the class path");
    }
    return fencing.get();
  }

  /**
   * Returns the parsed annotation of a method.
   *
   * @return empty if it has none
   * @throws LockedDeclarationException if the declaration is invalid
   */
  public Optional<LockedMethod> find(Method method, Class<?> targetClass) {
    if (method.getDeclaringClass() == Object.class) {
      return Optional.empty();
    }
    MethodClassKey key = new MethodClassKey(method, targetClass);
    Optional<LockedMethod> found = cache.get(key);
    if (found == null) {
      Method mostSpecificMethod = AopUtils.getMostSpecificMethod(method, targetClass);
      found =
          Optional.ofNullable(annotation(mostSpecificMethod, targetClass))
              .map(locked -> parse(locked, mostSpecificMethod, targetClass));
      cache.put(key, found);
    }
    return found;
  }

  /** The annotation of a method, or of its class; null if there is none. */
  public static @Nullable Locked annotation(Method method, Class<?> targetClass) {
    Locked onMethod = AnnotatedElementUtils.findMergedAnnotation(method, Locked.class);
    if (onMethod != null
        || !Modifier.isPublic(method.getModifiers())
        || method.isSynthetic()
        // A class-level annotation does not apply to Object's methods: logging calls toString,
        // which must not wait for the lock.
        || ReflectionUtils.isObjectMethod(method)) {
      return onMethod;
    }
    return AnnotatedElementUtils.findMergedAnnotation(targetClass, Locked.class);
  }

  /** The methods of a class to which an annotation applies, without parsing it. */
  public static Map<Method, Locked> annotations(Class<?> type) {
    Map<Method, Locked> found = new LinkedHashMap<>();
    if (AnnotationUtils.isCandidateClass(type, Locked.class)) {
      for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
        Locked locked = method.isSynthetic() ? null : annotation(method, type);
        if (locked != null) {
          found.put(method, locked);
        }
      }
    }
    return found;
  }

  private LockedMethod parse(Locked locked, Method method, Class<?> targetClass) {
    String methodName = describe(method, targetClass);
    boolean scheduled =
        AnnotatedElementUtils.hasAnnotation(method, Scheduled.class)
            || AnnotatedElementUtils.hasAnnotation(method, Schedules.class);
    ResultKind result =
        ResultKind.of(
            method, targetClass, methodName, coroutinesSupported.getAsBoolean(), reporter);
    boolean skip = locked.ifBusy() == IfBusy.SKIP || (locked.ifBusy() == IfBusy.AUTO && scheduled);
    Class<?> type = method.getReturnType();
    if (skip && type.isPrimitive() && type != void.class) {
      throw new LockedDeclarationException(
          methodName
              + ": a skipped call has no "
              + type
              + " to return; return an object or void, or use ifBusy = THROW");
    }
    if (skip && result == ResultKind.SUSPEND && locked.fallback().isEmpty()) {
      KotlinFunctions.requireSkippable(method, methodName);
    }
    if (skip
        && !scheduled
        && result == ResultKind.VALUE
        && locked.fallback().isEmpty()
        && KotlinFunctions.hasNonNullResult(method)) {
      reporter.report(Warning.SKIP_WITHOUT_NULL, methodName);
    }
    if (locked.onLost() == OnLost.INTERRUPT && result != ResultKind.VALUE) {
      throw new LockedDeclarationException(
          methodName
              + ": onLost = INTERRUPT has no thread to interrupt, because the method is"
              + " asynchronous");
    }
    if (!locked.client().isEmpty() && !beans.containsBean(locked.client())) {
      throw new LockedDeclarationException(
          methodName + ": there is no bean '" + locked.client() + "' for its client");
    }
    Optional<Duration> wait = parseDuration(locked.waitFor(), "waitFor", methodName);
    List<LockName> names = parseNames(locked, method, methodName);
    var options = new LockOptions.Builder();
    options.waitFor(wait.isEmpty() && scheduled ? Optional.of(Duration.ZERO) : wait);
    options.permits(parsePermits(locked, methodName));
    options.lease(parseDuration(locked.lease(), "lease", methodName));
    options.atLeast(parseDuration(locked.atLeast(), "atLeast", methodName));
    options.mode(locked.mode());
    options.fair(locked.fair());
    options.skipIfBusy(skip);
    options.onLost(locked.onLost());
    options.release(parseRelease(locked, method, targetClass, result));
    options.refreshEntities(locked.refreshEntities());
    options.fenced(locked.fenced());
    Method fallback = fallback(locked, method, targetClass);
    int leaseParameter = leaseParameter(method, methodName);
    return new LockedMethod(
        methodName,
        options.build(),
        new Declaration(names, locked.client(), scheduled, fallback, leaseParameter, result),
        DeclaredTransactions.suspendsCallersTransaction(method, targetClass),
        /* transactionUnknown= */ false,
        locked.fenced() ? createFencedMethod(method, targetClass, result) : null,
        reporter);
  }

  private List<LockName> parseNames(Locked locked, Method method, String methodName) {
    boolean several = locked.names().length > 0;
    if (several && !locked.name().isEmpty()) {
      throw new LockedDeclarationException(
          methodName + ": @Locked has both name and names; list all of them in names");
    }
    LockName.Use use =
        several
            ? LockName.Use.ONE_OF_SEVERAL
            : locked.fenced() ? LockName.Use.SINGLE_FENCED : LockName.Use.SINGLE;
    return (several ? Arrays.stream(locked.names()) : Stream.of(locked.name()))
        .map(
            it -> new LockName(resolvePlaceholders(it, methodName), methodName, method, beans, use))
        .toList();
  }

  private int parsePermits(Locked locked, String methodName) {
    if (locked.permits().isEmpty()) {
      return 0;
    }
    String text = resolvePlaceholders(locked.permits(), methodName).strip();
    if (!POSITIVE_NUMBER.matcher(text).matches()) {
      throw new LockedDeclarationException(
          methodName + ": permits is '" + text + "'; use a number from 1 to 999999999");
    }
    LockedMethod.rejectWithPermits(locked.names().length > 0, "names", methodName);
    return Integer.parseInt(text);
  }

  private Release parseRelease(
      Locked locked, Method method, Class<?> targetClass, ResultKind result) {
    if (locked.release() != Release.AFTER_TRANSACTION) {
      return locked.release();
    }
    String obstacle;
    if (result != ResultKind.VALUE
        || AnnotatedElementUtils.hasAnnotation(method, Async.class)
        || AnnotatedElementUtils.hasAnnotation(targetClass, Async.class)) {
      obstacle = "the method is asynchronous, and can outlast its caller's transaction";
    } else if (DeclaredTransactions.areAllReactive((ListableBeanFactory) beans)) {
      obstacle = "the application has only reactive transactions";
    } else {
      return Release.AFTER_TRANSACTION;
    }
    throw LockedMethod.cannotKeepLock(describe(method, targetClass), obstacle);
  }

  private FencedMethod createFencedMethod(Method method, Class<?> targetClass, ResultKind result) {
    String methodName = describe(method, targetClass);
    Fencing attached = fencing(methodName);
    if (result != ResultKind.VALUE) {
      throw FencedMethod.unfenceableError(
          methodName,
          "the work behind a future, Mono, Flux, Flow or suspend function can run on other"
              + " threads. Call a synchronous fenced method from that work");
    }
    return new FencedMethod(attached, method, targetClass, methodName);
  }

  public static String describe(Method method, Class<?> targetClass) {
    return targetClass.getSimpleName()
        + "."
        + method.getName()
        + Arrays.stream(method.getParameterTypes())
            .map(Class::getSimpleName)
            .collect(Collectors.joining(", ", "(", ")"));
  }

  private static int leaseParameter(Method method, String methodName) {
    int found = -1;
    Class<?>[] types = method.getParameterTypes();
    for (int i = 0; i < types.length; i++) {
      if (types[i] == Lease.class) {
        if (found >= 0) {
          throw new LockedDeclarationException(
              methodName + ": only one Lease parameter is allowed");
        }
        found = i;
      }
    }
    return found;
  }

  /** Finds the method to call if the lock is busy; null if none is declared. */
  static @Nullable Method fallback(Locked locked, Method method, Class<?> targetClass) {
    String name = locked.fallback();
    if (name.isEmpty()) {
      return null;
    }
    Class<?>[] parameterTypes = method.getParameterTypes();
    Class<?>[] withException = Arrays.copyOf(parameterTypes, parameterTypes.length + 1);
    withException[parameterTypes.length] = LockNotAcquiredException.class;
    if (KotlinFunctions.isSuspending(method)) {
      // The continuation stays the last parameter.
      Collections.swap(
          Arrays.asList(withException), parameterTypes.length - 1, parameterTypes.length);
    }
    Method found = KotlinFunctions.findMethod(targetClass, name, withException);
    if (found == null) {
      found = KotlinFunctions.findMethod(targetClass, name, parameterTypes);
    }
    if (found == null || !method.getReturnType().isAssignableFrom(found.getReturnType())) {
      throw new LockedDeclarationException(
          describe(method, targetClass)
              + ": there is no fallback '"
              + name
              + "' with the same parameters, optionally followed by a"
              + " LockNotAcquiredException, that returns a "
              + method.getReturnType().getSimpleName());
    }
    found.trySetAccessible();
    return found;
  }

  private String resolvePlaceholders(String text, String methodName) {
    try {
      String resolved = beans.resolveEmbeddedValue(text);
      return resolved == null ? "" : resolved;
    } catch (IllegalArgumentException unresolvable) {
      throw new LockedDeclarationException(methodName + ": " + unresolvable.getMessage());
    }
  }

  private Optional<Duration> parseDuration(String text, String attribute, String methodName) {
    String resolved = resolvePlaceholders(text, methodName);
    if (resolved.isBlank()) {
      return Optional.empty();
    }
    try {
      return Optional.of(DurationText.parse(attribute, resolved));
    } catch (IllegalArgumentException malformed) {
      throw new LockedDeclarationException(methodName + ": " + malformed.getMessage());
    }
  }
}
