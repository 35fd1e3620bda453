package dev.holdfast.spring.startup;

import dev.holdfast.LockFailure;
import java.lang.reflect.Method;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.springframework.beans.DirectFieldAccessor;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ReflectionUtils;

/**
 * The exceptions that a method's retry advice lists. The retry libraries are optional, so their
 * types are accessed by name.
 *
 * @param hasPredicate whether the application's code has a say too
 */
record RetryPolicy(List<Class<?>> retryFor, List<Class<?>> noRetryFor, boolean hasPredicate) {

  /** Reads either {@code @Retryable}, or the configuration that a {@code @Retry} names. */
  static RetryPolicy of(MergedAnnotation<?> retry, BeanFactory beans) {
    if (retry.getValue("name").isEmpty()) {
      return new RetryPolicy(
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
              ? field(instance.get(), "config").orElseThrow()
              : named.isPresent()
                  ? named.get()
                  : type.getMethod("getDefaultConfig").invoke(registry);
      return new RetryPolicy(
          List.of((Class<?>[]) field(config, "retryExceptions").orElseThrow()),
          List.of((Class<?>[]) field(config, "ignoreExceptions").orElseThrow()),
          field(config, "retryOnExceptionPredicate").isPresent());
    } catch (ReflectiveOperationException | RuntimeException unreadable) {
      return new RetryPolicy(List.of(), List.of(), /* hasPredicate= */ true);
    }
  }

  private static Optional<Object> field(Object owner, String name) {
    return Optional.ofNullable(new DirectFieldAccessor(owner).getPropertyValue(name));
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
