package dev.holdfast.spring.starter.advice;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import io.github.resilience4j.bulkhead.annotation.Bulkhead;
import io.github.resilience4j.circuitbreaker.annotation.CircuitBreaker;
import io.github.resilience4j.retry.RetryRegistry;
import io.github.resilience4j.retry.annotation.Retry;
import io.github.resilience4j.timelimiter.annotation.TimeLimiter;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.transaction.annotation.Transactional;
import reactor.core.publisher.Mono;

/** Resilience4j's annotations on {@code @Locked} methods, and on their callers. */
class Resilience4jTest extends AdviceFixture {

  @Locked(name = "a", waitFor = "0")
  static class Mistakes {
    @Retry(name = "busy")
    public void retried() {}

    @CircuitBreaker(name = "any", fallbackMethod = "busy")
    public String guarded() {
      return "ran";
    }

    String busy(LockNotAcquiredException busy) {
      return "busy";
    }

    @TimeLimiter(name = "short")
    public CompletableFuture<String> limited(CompletableFuture<String> work) {
      return work.copy();
    }
  }

  @Locked(name = "a", waitFor = "0")
  static class Orders {
    @Retry(name = "any")
    public String pay() {
      return "ran";
    }

    @Bulkhead(name = "any", type = Bulkhead.Type.THREADPOOL)
    public CompletableFuture<String> ship(CompletableFuture<String> work) {
      return CompletableFuture.completedFuture(work.join());
    }

    @Locked(name = "a", fenced = true)
    @Transactional
    @CircuitBreaker(name = "any", fallbackMethod = "ignore")
    public void book(Runnable work) {
      work.run();
    }

    @CircuitBreaker(name = "any")
    public Mono<String> quote() {
      return Mono.just("quoted");
    }

    void ignore(Throwable failure) {}
  }

  static class Caller {
    @Autowired Orders orders;

    @Retry(name = "busy")
    public String retried() {
      return orders.pay();
    }

    @CircuitBreaker(name = "any", fallbackMethod = "busy")
    public String guarded() {
      return orders.pay();
    }

    String busy(LockNotAcquiredException busy) {
      return "busy";
    }

    @TimeLimiter(name = "short")
    public CompletableFuture<String> limited(CompletableFuture<String> work) {
      return orders.ship(work);
    }
  }

  @Test
  void aspectInsideAReactiveLock_runs() {
    strict(Resilience4j.class, Orders.class)
        .run(context ->
            assertThat(context.getBean(Orders.class).quote().block()).isEqualTo("quoted"));
  }

  @Test
  void adviceThatFailsInsideTheLock_isReported() {
    lenient(Resilience4j.class, Mistakes.class)
        .run(context -> {
          Mistakes bean = context.getBean(Mistakes.class);
          assertThatThrownBy(bean.limited(new CompletableFuture<>())::join)
              .hasCauseInstanceOf(TimeoutException.class);
          try (Lease duringTheWork = occupy(context)) {
            assertThatThrownBy(bean::retried).isInstanceOf(LockNotAcquiredException.class);
            assertThatThrownBy(bean::guarded).isInstanceOf(LockNotAcquiredException.class);
          }
        });
    assertThat(log.lines())
        .satisfiesExactlyInAnyOrder(
            it -> assertThat(it).contains("Mistakes.retried", "@Retry"),
            it -> assertThat(it).contains("Mistakes.guarded", "fallback"),
            it -> assertThat(it).contains("Mistakes.limited", "unlocked"));
    strict(Resilience4j.class, Mistakes.class)
        .run(context -> assertThat(context).getFailure().hasMessageContaining("@TimeLimiter"));
  }

  @Test
  void sameAdviceOnTheCaller_works() {
    strict(Resilience4j.class, Orders.class, Caller.class)
        .run(context -> {
          Caller caller = context.getBean(Caller.class);
          Lease busy = occupy(context);
          context
              .getBean(RetryRegistry.class)
              .retry("busy")
              .getEventPublisher()
              .onRetry(event -> busy.close());
          assertThat(caller.retried()).isEqualTo("ran");

          var work = new CompletableFuture<String>();
          assertThatThrownBy(caller.limited(work)::join).hasCauseInstanceOf(TimeoutException.class);
          assertThat(caller.guarded()).isEqualTo("busy");
          work.complete("shipped");
          occupy(context).close();
        });
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void catchAllFallback_doesNotHideAFencedRollback() {
    strict(Resilience4j.class, Orders.class)
        .run(context -> {
          Runnable work =
              () -> {
                insert(context);
                loseLock(context);
              };
          assertThatThrownBy(() -> context.getBean(Orders.class).book(work))
              .isInstanceOf(FencedRollbackException.class);
          assertThat(rows(context)).isZero();
        });
  }

  @Test
  void catchAllRetryOrderedOutsideTheLock_isReported() {
    lenient(Resilience4j.class, Orders.class)
        .withPropertyValues("holdfast.spring.order=" + (Integer.MAX_VALUE - 1))
        .run(context -> assertThat(context).hasNotFailed());
    assertThat(log.lines()).singleElement().asString().contains("Orders.pay", "ignore-exceptions");
  }
}
