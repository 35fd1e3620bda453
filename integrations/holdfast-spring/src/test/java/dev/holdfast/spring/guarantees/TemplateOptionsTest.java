package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedSettings;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.Bean;

/** The options of a template call reach the lock that the annotation would use. */
class TemplateOptionsTest extends LockFixture {
  static class Service {
    @Bean
    static LockedSettings settings() {
      return new LockedSettings("app:", TIMEOUT, LockedSettings.DEFAULT_ORDER, true, TIMEOUT);
    }

    @Locked("a")
    public String name() {
      return lease().name();
    }
  }

  @BeforeAll
  void startApplication() {
    start(client, Service.class);
  }

  @Test
  void templateAndAnnotation_haveTheSamePrefix() {
    assertThat(lock("a").call(() -> lease().name())).isEqualTo("app:a");
    assertThat(context.getBean(Service.class).name()).isEqualTo("app:a");
  }

  @Test
  void minimumHold_rejectsADuplicate_evenAfterAFailure() {
    HoldfastTemplate.Call job = lock("job").atLeast(Duration.ofHours(1));

    assertThatThrownBy(() -> job.run(LockFixture::failWork)).hasMessage("work failed");

    assertThat(job.tryRun(LockFixture::mustNotRun)).isFalse();
  }

  @Test
  void nullResult_isNotTakenForABusyLock() {
    assertThat(lock("a").<String>callOrElse(() -> null, () -> "busy")).isNull();
  }

  @Test
  void fencingWithoutATransactionManager_refusesTheCall() {
    assertThatThrownBy(() -> lock("a").fenced().run(LockFixture::mustNotRun))
        .hasMessageContaining("no JDBC or JPA transaction manager");
  }

  @Test
  void workThatIgnoresTheInterruptOfALoss_stillFails() {
    Runnable work =
        () -> {
          Lease lease = lease();
          new Thread(() -> lose(lease)).start();
          assertThatThrownBy(
                  () -> new CountDownLatch(1).await(TIMEOUT.toSeconds(), TimeUnit.SECONDS))
              .isInstanceOf(InterruptedException.class);
          Thread.currentThread().interrupt();
        };

    assertThatThrownBy(() -> lock("lost").onLost(Locked.OnLost.INTERRUPT).run(work))
        .isInstanceOf(LockLostException.class);
  }
}
