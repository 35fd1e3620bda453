package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.LockCycle;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Phaser;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;

/** Locked methods that wait for each other. */
@Tag("slow")
class NestedDeadlockTest {
  static class Methods {
    @Locked(name = "#{#name}", waitFor = "2m")
    public void run(String name, Runnable work) {
      work.run();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableLocked
  static class Setup {
    @Bean
    LockClient client() {
      return LockClient.connect("memory://NestedDeadlockTest");
    }

    @Bean
    Methods methods() {
      return new Methods();
    }
  }

  @Test
  void synchronousMethods_areADeadlock() {
    try (var context = new AnnotationConfigApplicationContext(Setup.class)) {
      Methods methods = context.getBean(Methods.class);
      Phaser bothHold = new Phaser(2);
      ExecutorService threads = Executors.newCachedThreadPool();
      try {
        for (List<String> names : List.of(List.of("a", "b"), List.of("b", "a"))) {
          Runnable inner =
              () -> {
                bothHold.arriveAndAwaitAdvance();
                methods.run(names.get(1), () -> {});
              };
          var _ = threads.submit(() -> methods.run(names.get(0), inner));
        }

        List<LockCycle> cycles =
            await()
                .atMost(Duration.ofSeconds(60))
                .until(context.getBean(LockClient.class)::cycles, found -> !found.isEmpty());

        assertThat(cycles).extracting(LockCycle::title).containsExactly("deadlock of 2 locks");
      } finally {
        threads.shutdownNow();
      }
    }
  }
}
