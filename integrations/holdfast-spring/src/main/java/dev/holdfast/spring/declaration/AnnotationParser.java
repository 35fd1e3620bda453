package dev.holdfast.spring.declaration;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.IfBusy;
import dev.holdfast.spring.Locked.OnLost;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.bytecode.KotlinBridge;
import dev.holdfast.spring.declaration.LockedMethod.Declaration;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import dev.holdfast.spring.support.Place;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.annotation.Schedules;

/** Parses and validates the annotation of one method. */
record AnnotationParser(
    Locked locked,
    Method method,
    @Nullable KotlinBridge bridge,
    Class<?> targetClass,
    ConfigurableBeanFactory beans) {

  private static final Pattern POSITIVE_NUMBER = Pattern.compile("0*[1-9][0-9]{0,8}");

  LockedMethod parse(Reporter reporter) {
    boolean scheduled =
        AnnotatedElementUtils.hasAnnotation(method, Scheduled.class)
            || AnnotatedElementUtils.hasAnnotation(method, Schedules.class);
    Method returning = bridge != null && bridge.boxesResult() ? bridge.method() : method;
    ResultKind result = ResultKind.of(returning, targetClass, methodName(), reporter);
    boolean skip = locked.ifBusy() == IfBusy.SKIP || (locked.ifBusy() == IfBusy.AUTO && scheduled);
    Class<?> type = method.getReturnType();
    if (skip && type.isPrimitive() && type != void.class) {
      throw invalid(
          "a skipped call has no %s to return; return an object or void, or use ifBusy = THROW"
              .formatted(type));
    }
    boolean skipsToNull = skip && locked.fallback().isEmpty();
    if (skipsToNull && result == ResultKind.SUSPEND) {
      KotlinFunctions.requireSkippable(method, methodName());
    }
    if (skipsToNull
        && !scheduled
        && result == ResultKind.VALUE
        && KotlinFunctions.hasNonNullResult(method)) {
      reporter.report(Warning.SKIP_WITHOUT_NULL, methodName());
    }
    if (locked.onLost() == OnLost.INTERRUPT && result != ResultKind.VALUE) {
      throw invalid(
          "onLost = INTERRUPT has no thread to interrupt, because the method is asynchronous");
    }
    if (!locked.client().isEmpty() && !beans.containsBean(locked.client())) {
      throw invalid("there is no bean '" + locked.client() + "' for its client");
    }
    Optional<Duration> wait = parseDuration(locked.waitFor(), "waitFor");
    List<LockName> names = parseNames();
    var options = new LockOptions.Builder();
    options.waitFor = wait.isEmpty() && scheduled ? Optional.of(Duration.ZERO) : wait;
    options.permits = parsePermits();
    Optional<Duration> lease = parseDuration(locked.lease(), "lease");
    options.lease(lease, lease.isPresent() && LeaseAliases.isWrittenAsAtMost(method, targetClass));
    options.atLeast = parseDuration(locked.atLeast(), "atLeast");
    options.mode = locked.mode();
    options.fair = locked.fair();
    options.skipIfBusy = skip;
    options.onLost = locked.onLost();
    options.release = parseRelease(result);
    options.refreshEntities = locked.refreshEntities();
    options.fenced = locked.fenced();
    Method fallback = fallback(locked, method, targetClass);
    if (locked.fenced() && result != ResultKind.VALUE) {
      throw LockedMethod.unfenceable(
          methodName(),
          "the work behind a future, Mono, Flux, Flow or suspend function can run on other"
              + " threads. Call a synchronous fenced method from that work");
    }
    return new LockedMethod(
        new Place(
            methodName(), AopUtils.getMostSpecificMethod(method, targetClass).getDeclaringClass()),
        options.build(),
        new Declaration(
            names, locked.client(), scheduled, fallback, leaseParameter(), result, bridge),
        DeclaredTransactions.propagation(method, targetClass));
  }

  private List<LockName> parseNames() {
    boolean several = locked.names().length > 0;
    if (several && !locked.name().isEmpty()) {
      throw invalid("@Locked has both name and names; list all of them in names");
    }
    LockName.Use use =
        several
            ? LockName.Use.ONE_OF_SEVERAL
            : locked.fenced() ? LockName.Use.SINGLE_FENCED : LockName.Use.SINGLE;
    return (several ? Arrays.stream(locked.names()) : Stream.of(locked.name()))
        .map(it -> new LockName(resolvePlaceholders(it), methodName(), method, beans, use))
        .toList();
  }

  private int parsePermits() {
    if (locked.permits().isEmpty()) {
      return 0;
    }
    String text = resolvePlaceholders(locked.permits()).strip();
    if (!POSITIVE_NUMBER.matcher(text).matches()) {
      throw invalid("permits is '" + text + "'; use a number from 1 to 999999999");
    }
    LockedMethod.rejectWithPermits(locked.names().length > 0, "names", methodName());
    return Integer.parseInt(text);
  }

  private Release parseRelease(ResultKind result) {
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
    throw LockedMethod.cannotKeepLock(methodName(), obstacle);
  }

  private int leaseParameter() {
    List<Class<?>> types = List.of(method.getParameterTypes());
    if (Collections.frequency(types, Lease.class) > 1) {
      throw invalid("only one Lease parameter is allowed");
    }
    return types.indexOf(Lease.class);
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
      String place = LockedMethods.describe(method, targetClass);
      throw new LockedDeclarationException(
          ("%s: there is no fallback '%s' with the same parameters, optionally followed by a"
                  + " LockNotAcquiredException, that returns a %s")
              .formatted(place, name, method.getReturnType().getSimpleName()));
    }
    found.trySetAccessible();
    return found;
  }

  private String resolvePlaceholders(String text) {
    try {
      String resolved = beans.resolveEmbeddedValue(text);
      return resolved == null ? "" : resolved;
    } catch (IllegalArgumentException unresolvable) {
      throw invalid(unresolvable.getMessage());
    }
  }

  private Optional<Duration> parseDuration(String text, String attribute) {
    String resolved = resolvePlaceholders(text);
    if (resolved.isBlank()) {
      return Optional.empty();
    }
    try {
      return Optional.of(DurationText.parse(attribute, resolved));
    } catch (IllegalArgumentException malformed) {
      throw invalid(malformed.getMessage());
    }
  }

  private String methodName() {
    return LockedMethods.describe(method, targetClass);
  }

  private LockedDeclarationException invalid(@Nullable String problem) {
    return new LockedDeclarationException(methodName() + ": " + problem);
  }
}
