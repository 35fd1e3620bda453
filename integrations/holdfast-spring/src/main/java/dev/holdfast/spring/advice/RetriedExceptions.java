package dev.holdfast.spring.advice;

import static dev.holdfast.spring.support.Libraries.property;

import dev.holdfast.LockFailure;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LossReason;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.PartialCommitException;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ReflectionUtils;

/**
 * The exceptions that a method's retry advice lists.
 *
 * @param hasPredicate whether the application's code has a say too
 */
record RetriedExceptions(
    RetryLibrary library,
    List<Class<?>> retryFor,
    List<Class<?>> noRetryFor,
    boolean hasPredicate) {

  /** Reads either {@code @Retryable}, or the configuration that a {@code @Retry} names. */
  static RetriedExceptions of(RetryLibrary library, MergedAnnotation<?> retry, BeanFactory beans) {
    if (library != RetryLibrary.RESILIENCE4J) {
      return new RetriedExceptions(
          library,
          classes(retry, "value", "include", "retryFor"),
          classes(retry, "exclude", "excludes", "noRetryFor"),
          retry.getValue("predicate").isPresent() && retry.hasNonDefaultValue("predicate"));
    }
    try {
      Class<?> type =
          retry.getType().getClassLoader().loadClass("io.github.resilience4j.retry.RetryRegistry");
      Object registry = beans.getBean(type);
      String name = retry.getString("name");
      Object shared = retry.getValue("configuration").filter(it -> !it.equals("")).orElse(name);
      var instance = (Optional<?>) type.getMethod("find", String.class).invoke(registry, name);
      var named =
          (Optional<?>) type.getMethod("getConfiguration", String.class).invoke(registry, shared);
      Object config =
          instance.isPresent()
              ? property(instance.get(), "getRetryConfig")
              : named.isPresent()
                  ? named.get()
                  : type.getMethod("getDefaultConfig").invoke(registry);
      return probe(Objects.requireNonNull(property(config, "getExceptionPredicate")));
    } catch (ReflectiveOperationException | RuntimeException unreadable) {
      return new RetriedExceptions(library, List.of(), List.of(), /* hasPredicate= */ true);
    }
  }

  /** Resilience4j exposes its lists only as a predicate. */
  @SuppressWarnings("unchecked")
  private static RetriedExceptions probe(Object predicate) {
    Predicate<Throwable> retries = (Predicate<Throwable>) predicate;
    var lost = new LockLostException("", "", "", LossReason.EXPIRED);
    List<Class<?>> retried = new ArrayList<>();
    List<Class<?>> ignored = new ArrayList<>();
    Stream.<Throwable>of(
            lost,
            new LockNotAcquiredException("", "", "", null),
            new FencedRollbackException("", "", "", lost),
            new PartialCommitException("", "", "", lost))
        .forEach(it -> (retries.test(it) ? retried : ignored).add(it.getClass()));
    List<Class<?>> listed =
        retries.test(new RuntimeException("", new Exception(""))) ? List.of() : retried;
    return new RetriedExceptions(RetryLibrary.RESILIENCE4J, listed, ignored, false);
  }

  static boolean hasRecoverMethod(Class<?> type) {
    return Stream.of(ReflectionUtils.getUniqueDeclaredMethods(type))
        .anyMatch(
            it -> annotation(it, type, "org.springframework.retry.annotation.Recover").isPresent());
  }

  /** The annotation of a method, or else of its class. */
  static MergedAnnotation<?> annotation(Method method, Class<?> type, String name) {
    MergedAnnotation<?> own =
        MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).get(name);
    return own.isPresent()
        ? own
        : MergedAnnotations.from(type, SearchStrategy.TYPE_HIERARCHY).get(name);
  }

  private static List<Class<?>> classes(MergedAnnotation<?> annotation, String... attributes) {
    return Stream.of(attributes)
        .flatMap(it -> annotation.getValue(it).stream())
        .flatMap(it -> Stream.<Class<?>>of((Class<?>[]) it))
        .toList();
  }

  /** Whether the exception is retried although it is not listed itself. */
  boolean retriesImplicitly(Class<? extends Exception> failure) {
    // As in Spring Retry, the nearest superclass that is in either list decides.
    for (Class<?> type = failure; type != null; type = type.getSuperclass()) {
      if (noRetryFor.contains(type)) {
        return false;
      }
      if (retryFor.contains(type)) {
        return type != failure;
      }
    }
    return retryFor.isEmpty();
  }

  boolean asksToRetryLockFailures() {
    return retryFor.stream().anyMatch(LockFailure.class::isAssignableFrom);
  }
}
