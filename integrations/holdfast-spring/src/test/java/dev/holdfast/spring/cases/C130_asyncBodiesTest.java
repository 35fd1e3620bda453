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

/** Bodies that run on other threads than their callers exclude each other. */
class C130_asyncBodiesTest {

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

  static class Bodies {
    private static final AtomicInteger INSIDE = new AtomicInteger();

    @Async
    @Locked("body")
    public Future<String> run() throws InterruptedException {
      return CompletableFuture.completedFuture(inside());
    }

    @Async
    @Locked("body")
    public @Nullable CompletableFuture<String> composed() throws InterruptedException {
      return CompletableFuture.completedFuture(inside());
    }

    private static String inside() throws InterruptedException {
      int together = INSIDE.incrementAndGet();
      Thread.sleep(10);
      INSIDE.decrementAndGet();
      return together + " " + Locks.currentLease().isPresent();
    }
  }

  @Test
  void bodiesOfTwoInstances_neverOverlap() throws Exception {
    try (var one = TestApplication.start("memory://C130", Threads.class, Bodies.class);
        var other = TestApplication.start("memory://C130", Threads.class, Bodies.class)) {
      List<Future<String>> running = new ArrayList<>();
      for (int call = 0; call < CALLS; call++) {
        Bodies bodies = (call % 2 == 0 ? one : other).getBean(Bodies.class);
        running.add(call % 4 < 2 ? bodies.run() : bodies.composed());
      }
      for (Future<String> body : running) {
        assertThat(body.get(30, TimeUnit.SECONDS)).isEqualTo("1 true");
      }
    }
  }
}
