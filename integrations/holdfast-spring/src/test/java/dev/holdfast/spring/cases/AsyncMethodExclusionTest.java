package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;

/** {@code @Async} methods exclude each other although they do not run on their callers' threads. */
class AsyncMethodExclusionTest {

  private static final int CALLS = 10;

  @Configuration(proxyBeanMethods = false)
  @EnableAsync
  static class Threads {
    @Bean
    ThreadPoolTaskExecutor taskExecutor() {
      ThreadPoolTaskExecutor executor = new ThreadPoolTaskExecutor();
      executor.setCorePoolSize(CALLS);
      return executor;
    }
  }

  static class AsyncService {
    private static final AtomicInteger ACTIVE_CALLS = new AtomicInteger();

    @Async
    @Locked("body")
    public Future<String> run() throws InterruptedException {
      return CompletableFuture.completedFuture(criticalSection());
    }

    @Async
    @Locked("body")
    public @Nullable CompletableFuture<String> composed() throws InterruptedException {
      return CompletableFuture.completedFuture(criticalSection());
    }

    private static String criticalSection() throws InterruptedException {
      int concurrent = ACTIVE_CALLS.incrementAndGet();
      Thread.sleep(10);
      ACTIVE_CALLS.decrementAndGet();
      return concurrent + " " + Locks.currentLease().isPresent();
    }
  }

  @Test
  void asyncCallsOnTwoInstances_neverOverlap() throws Exception {
    try (var one =
            TestApplication.start(
                "memory://AsyncMethodExclusionTest", Threads.class, AsyncService.class);
        var other =
            TestApplication.start(
                "memory://AsyncMethodExclusionTest", Threads.class, AsyncService.class)) {
      List<Future<String>> running = new ArrayList<>();
      for (int call = 0; call < CALLS; call++) {
        AsyncService service = (call % 2 == 0 ? one : other).getBean(AsyncService.class);
        running.add(call % 4 < 2 ? service.run() : service.composed());
      }
      for (Future<String> result : running) {
        assertThat(result.get(30, TimeUnit.SECONDS)).isEqualTo("1 true");
      }
    }
  }
}
