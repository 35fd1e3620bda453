package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.TestApplication;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * The lock is released when a {@code @Locked} method returns or throws, with every option except
 * {@code atLeast} (the minimum hold time).
 */
class ReleaseOnMethodExitTest {

  static class LockedService {
    @Locked(name = "k", waitFor = "0")
    public void plain(boolean fails) {
      returnOrThrow(fails);
    }

    @Locked(name = "k", waitFor = "0", fair = true)
    public void fair(boolean fails) {
      returnOrThrow(fails);
    }

    @Locked(name = "k", waitFor = "0", lease = "1h")
    public void leased(boolean fails) {
      returnOrThrow(fails);
    }

    @Locked(name = "k", waitFor = "0", mode = Locked.Mode.READ)
    public void reading(boolean fails) {
      returnOrThrow(fails);
    }

    @Locked(name = "k", waitFor = "0", onLost = Locked.OnLost.INTERRUPT)
    public void interruptible(boolean fails) {
      returnOrThrow(fails);
    }

    @Locked(name = "k", waitFor = "0", atLeast = "1h")
    public void kept(boolean fails) {
      returnOrThrow(fails);
    }

    private static void returnOrThrow(boolean fails) {
      if (fails) {
        throw new IllegalStateException("method failed");
      }
    }
  }

  @ParameterizedTest
  @CsvSource({
    "plain, true",
    "fair, true",
    "leased, true",
    "reading, true",
    "interruptible, true",
    "kept, false"
  })
  void lock_isReleasedAfterTheCall_unlessItHasAMinimumHold(String name, boolean expectReleased)
      throws Exception {
    for (boolean fails : new boolean[] {false, true}) {
      String store = "memory://ReleaseOnMethodExitTest-" + name + fails;
      try (var context = TestApplication.start(store, LockedService.class);
          LockClient other = LockClient.connect(store)) {
        LockedService service = context.getBean(LockedService.class);
        Method method = LockedService.class.getMethod(name, boolean.class);
        try (Lease busy = other.lock("k").acquire(Duration.ZERO)) {
          assertThatThrownBy(() -> method.invoke(service, fails))
              .hasRootCauseInstanceOf(LockNotAcquiredException.class);
          assertThat(busy.isHeld()).isTrue();
        }
        if (fails) {
          assertThatThrownBy(() -> method.invoke(service, true))
              .hasRootCauseMessage("method failed");
        } else {
          method.invoke(service, false);
        }
        Optional<Lease> next = other.lock("k").tryAcquire(Duration.ZERO);
        assertThat(next.isPresent()).isEqualTo(expectReleased);
        next.ifPresent(Lease::close);
      }
    }
  }
}
