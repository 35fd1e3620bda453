package dev.holdfast.spring.starter.calls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.testing.LogCapture;
import java.time.Duration;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Minimum holds as a window against duplicates, with the recipe of the migration guide. */
class DuplicateSubmissionsTest extends CallsFixture {

  static class Submissions {
    @Locked(name = "submit", atLeast = "1h", waitFor = "0")
    public void submit(Runnable work) {
      work.run();
    }

    @Locked(name = "submit", atLeast = "1h", waitFor = "0", fenced = true)
    public void fenced(Runnable work) {
      work.run();
    }

    @Locked(name = "job", atLeast = "1h", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public void job(Runnable work) {
      work.run();
    }

    @Locked(name = "paced", atLeast = "50ms", waitFor = "1m")
    public void paced() {}

    @Scheduled(fixedRate = 60_000)
    @Locked(name = "scheduled", atLeast = "59s")
    public void scheduled() {}
  }

  static class Delaying {
    @Locked(name = "submit", atLeast = "50ms")
    public void submit(Runnable work) {
      work.run();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "fenced", "template"})
  void recipe_allowsARetryAfterAFailure_andRejectsADuplicate(String form) {
    context.register(Submissions.class);
    start(STRICT);
    Submissions bean = context.getBean(Submissions.class);
    Consumer<Runnable> locked =
        switch (form) {
          case "annotation" -> bean::submit;
          case "fenced" -> bean::fenced;
          default ->
              holdfast.lock("submit").atLeast(Duration.ofHours(1)).waitFor(Duration.ZERO)::run;
        };
    Runnable fail =
        () -> {
          throw new IllegalStateException("declined");
        };
    Runnable failAtCommit =
        () ->
            TransactionSynchronizationManager.registerSynchronization(
                new TransactionSynchronization() {
                  @Override
                  public void beforeCommit(boolean readOnly) {
                    fail.run();
                  }
                });

    assertThatThrownBy(() -> locked.accept(() -> sellAnd(fail))).hasMessage("declined");
    assertThatThrownBy(() -> locked.accept(() -> sellAnd(failAtCommit))).hasMessage("declined");
    locked.accept(() -> sellAnd(() -> {}));
    assertThatThrownBy(() -> locked.accept(this::sell))
        .isInstanceOf(LockNotAcquiredException.class);

    assertThat(sales()).isOne();
    assertThat(log.lines()).isEmpty();
  }

  private void sellAnd(Runnable more) {
    try {
      transaction.executeWithoutResult(status -> {
        sell();
        more.run();
      });
    } catch (RuntimeException failure) {
      Locks.currentLease().orElseThrow().holdAtLeast(Duration.ZERO);
      throw failure;
    }
  }

  @Test
  void defaultWait_runsDuplicates_andWarnsOncePerPlace() {
    context.register(Delaying.class);
    start(STRICT);
    for (int i = 0; i < 2; i++) {
      context.getBean(Delaying.class).submit(this::sell);
      holdfast.lock("form").atLeast(Duration.ofMillis(50)).run(this::sell);
    }
    assertThat(sales()).isEqualTo(4);
    assertThat(log.lines()).hasSize(2).allMatch(it -> it.contains("Set waitFor to 0"));
    assertThat(log.lines().get(0)).contains("Delaying.submit");
    assertThat(log.lines().get(1)).contains("defaultWait_runsDuplicates");
  }

  @Test
  void defaultWaitOfZero_isSilent() {
    context.register(Delaying.class);
    start(STRICT, "holdfast.default-wait=0");
    context.getBean(Delaying.class).submit(this::sell);
    holdfast.lock("form").atLeast(Duration.ofHours(1)).run(this::sell);
    assertThat(log.lines()).isEmpty();
  }

  @Test
  void skippedCall_isLoggedAtDebug() {
    context.register(Submissions.class);
    start(STRICT);
    try (LogCapture debug = LogCapture.of("dev.holdfast.spring.intercept")) {
      Logger.getLogger("dev.holdfast.spring.intercept").setLevel(Level.FINE);
      context.getBean(Submissions.class).job(this::sell);
      assertThat(debug.lines()).isEmpty();

      context.getBean(Submissions.class).job(this::sell);

      assertThat(sales()).isOne();
      assertThat(debug.lines())
          .singleElement()
          .asString()
          .startsWith("FINE ")
          .endsWith("Submissions.job(Runnable) is skipped: 'job' is busy");
    }
  }
}
