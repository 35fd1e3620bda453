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

/** With each option a lock is released when the method ends, however it ends, and only then. */
class C131_releasedAsSaidTest {

  static class Guarded {
    @Locked(name = "k", waitFor = "0")
    public void plain(boolean fails) {
      end(fails);
    }

    @Locked(name = "k", waitFor = "0", fair = true)
    public void fair(boolean fails) {
      end(fails);
    }

    @Locked(name = "k", waitFor = "0", lease = "1h")
    public void leased(boolean fails) {
      end(fails);
    }

    @Locked(name = "k", waitFor = "0", mode = Locked.Mode.READ)
    public void reading(boolean fails) {
      end(fails);
    }

    @Locked(name = "k", waitFor = "0", onLost = Locked.OnLost.INTERRUPT)
    public void interruptible(boolean fails) {
      end(fails);
    }

    @Locked(name = "k", waitFor = "0", atLeast = "1h")
    public void kept(boolean fails) {
      end(fails);
    }

    private static void end(boolean fails) {
      if (fails) {
        throw new IllegalStateException("of the body");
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
  void lock_isFreeAfterTheCall_orKeptAsAsked(String name, boolean free) throws Exception {
    for (boolean fails : new boolean[] {false, true}) {
      String store = "memory://C131-" + name + fails;
      try (var context = TestApplication.start(store, Guarded.class);
          LockClient other = LockClient.connect(store)) {
        Guarded guarded = context.getBean(Guarded.class);
        Method method = Guarded.class.getMethod(name, boolean.class);
        try (Lease taken = other.lock("k").acquire(Duration.ZERO)) {
          assertThatThrownBy(() -> method.invoke(guarded, fails))
              .hasRootCauseInstanceOf(LockNotAcquiredException.class);
          assertThat(taken.isHeld()).isTrue();
        }
        if (fails) {
          assertThatThrownBy(() -> method.invoke(guarded, true)).hasRootCauseMessage("of the body");
        } else {
          method.invoke(guarded, false);
        }
        Optional<Lease> next = other.lock("k").tryAcquire(Duration.ZERO);
        assertThat(next.isPresent()).isEqualTo(free);
        next.ifPresent(Lease::close);
      }
    }
  }
}
