package dev.holdfast.spring.advice;

import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.aspectj.AbstractAspectJAdvice;

/** The libraries that retry methods. They are optional, so their types are named as text. */
enum RetryLibrary {
  SPRING_RETRY("org.springframework.retry.annotation.Retryable", "noRetryFor"),
  SPRING_FRAMEWORK("org.springframework.resilience.annotation.Retryable", "excludes"),
  RESILIENCE4J("io.github.resilience4j.retry.annotation.Retry", "ignore-exceptions");

  final String annotation;

  /** The setting that lists the exceptions not to retry. */
  final String exclusions;

  RetryLibrary(String annotation, String exclusions) {
    this.annotation = annotation;
    this.exclusions = exclusions;
  }

  /** Null if the advisor does not retry. */
  static @Nullable RetryLibrary of(Advisor advisor) {
    String name = annotationOf(advisor);
    return Stream.of(values()).filter(it -> it.annotation.equals(name)).findAny().orElse(null);
  }

  /**
   * The annotation of one of these libraries that an advisor implements, such as a retry or a time
   * limiter; otherwise empty. No API tells that, so this relies on how their advice is written.
   */
  static String annotationOf(Advisor advisor) {
    if (advisor.getAdvice() instanceof AbstractAspectJAdvice aspect) {
      return Stream.of(aspect.getAspectJAdviceMethod().getParameterTypes())
          .map(Class::getName)
          .filter(it -> it.startsWith("io.github.resilience4j."))
          .findFirst()
          .orElse("");
    }
    String name = advisor.getAdvice().getClass().getName();
    if (name.startsWith("org.springframework.resilience.annotation.Retry")) {
      return SPRING_FRAMEWORK.annotation;
    }
    return name.startsWith("org.springframework.retry.annotation.") ? SPRING_RETRY.annotation : "";
  }
}
