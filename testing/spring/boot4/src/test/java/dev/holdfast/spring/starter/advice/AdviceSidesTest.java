package dev.holdfast.spring.starter.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.ProjectFiles;
import io.github.resilience4j.bulkhead.annotation.Bulkhead;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.ratelimiter.annotation.RateLimiter;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import io.micrometer.core.annotation.Timed;
import io.micrometer.core.aop.TimedAspect;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.annotation.Observed;
import io.micrometer.observation.aop.ObservedAspect;
import jakarta.validation.Validator;
import jakarta.validation.executable.ExecutableValidator;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.springframework.aop.Advisor;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.cache.annotation.CacheEvict;
import org.springframework.cache.annotation.CachePut;
import org.springframework.cache.annotation.Cacheable;
import org.springframework.cache.annotation.EnableCaching;
import org.springframework.cache.concurrent.ConcurrentMapCacheManager;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.EventListener;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.resilience.annotation.ConcurrencyLimit;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.security.access.prepost.PreAuthorize;
import org.springframework.security.authorization.method.AuthorizationManagerBeforeMethodInterceptor;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.transaction.support.TransactionTemplate;
import org.springframework.validation.annotation.Validated;
import org.springframework.validation.beanvalidation.MethodValidationPostProcessor;

/** Compares the manual's table with the stacks of real calls. */
class AdviceSidesTest extends AdviceFixture {

  /**
   * From a text in the table's first column to part of the name of the class that implements it.
   */
  private static final Map<String, String> FRAMES =
      Map.ofEntries(
          Map.entry("`@Transactional`", "TransactionInterceptor"),
          Map.entry("`@Async`", "AsyncExecutionInterceptor"),
          Map.entry("`@Scheduled`", "ScheduledMethodRunnable"),
          Map.entry("`@EventListener`", ".ApplicationListenerMethodAdapter"),
          Map.entry(
              "`@TransactionalEventListener`", "TransactionalApplicationListenerSynchronization"),
          Map.entry("`@Cacheable`", "CacheInterceptor"),
          Map.entry("`@CachePut`", "CacheInterceptor"),
          Map.entry("`@Validated`", "MethodValidationInterceptor"),
          Map.entry("`@PreAuthorize`", "AuthorizationManagerBefore"),
          Map.entry("Framework 7", "AbstractRetryInterceptor"),
          Map.entry("Spring Retry", "RetryOperationsInterceptor"),
          Map.entry("`@ConcurrencyLimit`", "ConcurrencyLimit"),
          Map.entry("`@Timed`", "TimedAspect"),
          Map.entry("`@Observed`", "ObservedAspect"),
          Map.entry("`@Retry`", "RetryAspect"),
          Map.entry("`@CircuitBreaker`", "CircuitBreakerAspect"),
          Map.entry("`@RateLimiter`", "RateLimiterAspect"),
          Map.entry("`@Bulkhead`", "BulkheadAspect"),
          Map.entry("`@TimeLimiter`", "TimeLimiterAspect"));

  @EnableAsync
  @EnableCaching
  @EnableRetry
  @EnableScheduling
  static class Features {
    @Bean
    ConcurrentMapCacheManager cacheManager() {
      return new ConcurrentMapCacheManager();
    }

    @Bean
    TimedAspect timed() {
      return new TimedAspect(new SimpleMeterRegistry());
    }

    @Bean
    ObservedAspect observed() {
      return new ObservedAspect(ObservationRegistry.create());
    }

    @Bean
    static Advisor preAuthorize() {
      return AuthorizationManagerBeforeMethodInterceptor.preAuthorize();
    }

    /**
     * Accepts everything. A real provider would also be picked up by the other tests' Hibernate.
     */
    @Bean
    static MethodValidationPostProcessor validation() {
      var processor = new MethodValidationPostProcessor();
      processor.setValidator(
          (Validator)
              Proxy.newProxyInstance(
                  Validator.class.getClassLoader(),
                  new Class<?>[] {Validator.class, ExecutableValidator.class},
                  (proxy, method, args) -> method.getReturnType() == Set.class ? Set.of() : proxy));
      return processor;
    }
  }

  static class Stacks {
    final List<String> all = new CopyOnWriteArrayList<>();

    void record() {
      all.add(
          StackWalker.getInstance()
              .walk(frames -> frames.map(it -> it.getClassName()).toList())
              .toString());
    }
  }

  @Validated
  @Locked(name = "a", waitFor = "1m")
  static class Service {
    @Autowired Stacks stacks;

    @Async
    @Transactional
    @PreAuthorize("true")
    @ConcurrencyLimit(1)
    @Retryable(LockNotAcquiredException.class)
    @Cacheable("a")
    @Timed
    @Observed
    public void spring() {
      stacks.record();
    }

    @org.springframework.retry.annotation.Retryable(retryFor = LockNotAcquiredException.class)
    @CachePut("b")
    @CacheEvict("c")
    public void springRetry() {
      stacks.record();
    }

    @Retry(name = "a")
    @CircuitBreaker(name = "a")
    @RateLimiter(name = "a")
    @Bulkhead(name = "a")
    @TimeLimiter(name = "a")
    public CompletableFuture<String> resilience4j() {
      stacks.record();
      return CompletableFuture.completedFuture("");
    }

    @Scheduled(initialDelay = 0)
    public void job() {
      stacks.record();
    }

    @EventListener(String.class)
    public void listener() {
      stacks.record();
    }

    @TransactionalEventListener(String.class)
    @Transactional(propagation = Propagation.REQUIRES_NEW)
    public void afterCommit() {
      stacks.record();
    }
  }

  @Test
  void eachAnnotation_runsOnTheDocumentedSide() throws Exception {
    Stacks stacks = new Stacks();
    lenient(Features.class, Resilience4j.class, Service.class)
        .withBean(Stacks.class, () -> stacks)
        .run(context -> {
          Service service = context.getBean(Service.class);
          service.spring();
          service.springRetry();
          service.resilience4j().join();
          new TransactionTemplate(context.getBean(JdbcTransactionManager.class))
              .executeWithoutResult(status -> context.publishEvent("event"));
          await().atMost(Duration.ofMinutes(1)).until(() -> stacks.all.size() == 6);
        });
    assertThat(log.lines())
        .filteredOn(it -> it.contains("inside its lock"))
        .singleElement()
        .asString()
        .contains("@TimeLimiter");

    List<String[]> rows =
        Files.readAllLines(ProjectFiles.path("docs/reference/spring-advice.md")).stream()
            .filter(it -> it.startsWith("|"))
            .skip(2)
            .map(it -> it.split("\\|", -1))
            .toList();
    assertThat(rows).allMatch(row -> FRAMES.keySet().stream().anyMatch(row[1]::contains));
    FRAMES.forEach((label, frame) -> {
      String side =
          rows.stream().filter(row -> row[1].contains(label)).findFirst().orElseThrow()[2].strip();
      assertThat(stacks.all)
          .as(label)
          .filteredOn(it -> it.contains(frame))
          .allMatch(it -> it.contains("LockedInterceptor"))
          .map(it -> it.indexOf(frame) < it.indexOf("LockedInterceptor") ? "inside" : "outside")
          .containsOnly(side);
    });
  }
}
