package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** A subscription that is cancelled while its lock is being granted does not leak the lock. */
class CancelledPublishersTest {

  private static final int CALLS = 3_000;
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  static class LockedService {
    @Locked("mono")
    public Mono<String> mono() {
      return Mono.never();
    }

    @Locked("flux")
    public Flux<String> flux() {
      return Flux.never();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"mono", "flux"})
  @Tag("slow")
  void cancellationRacingWithTheGrant_releasesTheLock(String name) throws Exception {
    String store = "memory://CancelledPublishersTest";
    try (var context = TestApplication.start(store, LockedService.class);
        LockClient other = LockClient.connect(store)) {
      LockedService service = context.getBean(LockedService.class);
      Flux<String> calls = name.equals("mono") ? service.mono().flux() : service.flux();
      for (int call = 0; call < CALLS; call++) {
        // Closing this lease grants the lock to the subscription on another thread, which races
        // with dispose() below.
        Lease previous = other.lock(name).acquire(TIMEOUT);
        Disposable subscription = calls.subscribe();
        previous.close();
        for (int spin = 0; spin < call % 100 * 20; spin++) {
          Thread.onSpinWait();
        }
        subscription.dispose();
      }
      assertThat(other.lock(name).tryAcquire(TIMEOUT)).isPresent();
    }
  }
}
