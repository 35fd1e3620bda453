package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.TestApplication;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** A method that asks for no wait does not wait for the default of the application. */
class C052_noWaitTest {

  static class Guarded {
    @Locked(name = "taken", waitFor = "0")
    public void run() {}
  }

  /** Its default wait outlasts the test's timeout. */
  static class Patient {
    @Bean
    LockedSettings settings() {
      return new LockedSettings(
          "", Duration.ofHours(1), LockedSettings.DEFAULT_ORDER, true, Duration.ofSeconds(20));
    }
  }

  @Test
  void methodWithoutAWait_failsAtOnce() throws Exception {
    try (var context = TestApplication.start("memory://C052", Guarded.class, Patient.class);
        Lease taken = context.getBean(LockClient.class).lock("taken").acquire(Duration.ZERO)) {
      Guarded guarded = context.getBean(Guarded.class);
      assertThatThrownBy(guarded::run).isInstanceOf(LockNotAcquiredException.class);
      assertThat(taken.isHeld()).isTrue();
    }
  }
}
