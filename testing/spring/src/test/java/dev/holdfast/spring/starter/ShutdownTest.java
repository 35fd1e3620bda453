package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.RedisServer;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.event.ContextClosedEvent;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A graceful shutdown lets a request in flight complete, and releases its lock immediately. */
class ShutdownTest {

  private static final CountDownLatch METHOD_ENTERED = new CountDownLatch(1);
  private static final CountDownLatch METHOD_MAY_RETURN = new CountDownLatch(1);

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import(Requests.class)
  static class Application {
    @Bean
    Slow slow() {
      return new Slow();
    }
  }

  static class Slow {
    @Locked("slow")
    public String work() throws InterruptedException {
      METHOD_ENTERED.countDown();
      METHOD_MAY_RETURN.await();
      return "finished";
    }
  }

  @RestController
  static class Requests {
    private final Slow slow;

    Requests(Slow slow) {
      this.slow = slow;
    }

    @GetMapping("/slow")
    String slow() throws InterruptedException {
      return slow.work();
    }
  }

  @Test
  void requestInFlight_completes_andItsLockIsReleased() throws Exception {
    ExecutorService threads = Executors.newFixedThreadPool(2);
    try (RedisServer redis = RedisServer.start();
        LockClient otherClient = LockClient.connect(redis.uri())) {
      Instance instance = Instance.startWithWebServer(Application.class, redis);
      Future<HttpResponse<String>> response = threads.submit(() -> instance.get("/slow"));
      METHOD_ENTERED.await();
      CountDownLatch closing = new CountDownLatch(1);
      instance.context().addApplicationListener((ContextClosedEvent event) -> closing.countDown());
      Future<?> closed = threads.submit(instance::close);
      closing.await();
      assertThat(otherClient.lock("slow").tryAcquire(Duration.ZERO)).isEmpty();
      METHOD_MAY_RETURN.countDown();
      assertThat(response.get().body()).isEqualTo("finished");
      closed.get();
      // Released immediately, not when the session expires.
      try (Lease lease = otherClient.lock("slow").acquire(Duration.ofSeconds(5))) {
        assertThat(lease.isHeld()).isTrue();
      }
    } finally {
      threads.shutdownNow();
    }
  }
}
