package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;
import reactor.core.publisher.Mono;

/** Asynchronous methods release their locks without blocking a thread. */
class AsyncReleaseTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(30);
  private static final int CALLS = 500;

  static class Jobs {
    @Locked("stage-#{#id}")
    public CompletableFuture<String> stage(int id, CompletableFuture<String> work) {
      return work.copy();
    }

    @Locked("mono")
    public Mono<String> mono() {
      return Mono.just("done");
    }
  }

  @Test
  void manyFuturesCompletingAtOnce_releaseTheirLocksOnFewThreads() {
    try (var context = TestApplication.start("memory://AsyncReleaseTest", Jobs.class)) {
      Jobs jobs = context.getBean(Jobs.class);
      Set<Thread> threads = ConcurrentHashMap.newKeySet();
      CompletableFuture<String> work = new CompletableFuture<>();
      CompletableFuture<?>[] calls = new CompletableFuture<?>[CALLS];
      for (int id = 0; id < CALLS; id++) {
        calls[id] = jobs.stage(id, work).thenRun(() -> threads.add(Thread.currentThread()));
      }

      work.complete("done");

      assertThat(CompletableFuture.allOf(calls)).succeedsWithin(TIMEOUT);
      assertThat(threads.size()).isLessThan(CALLS / 5);
    }
  }

  @Test
  void mono_needsNoBlockingScheduler() {
    try (var context = TestApplication.start("memory://AsyncReleaseTest", Jobs.class)) {
      Mono<String> thread =
          context.getBean(Jobs.class).mono().map(done -> Thread.currentThread().getName());

      assertThat(thread.block(TIMEOUT)).isNotNull().doesNotContain("boundedElastic");
    }
  }
}
