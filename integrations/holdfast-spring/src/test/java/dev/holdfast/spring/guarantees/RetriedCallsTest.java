package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.PartialCommitException;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Recover;
import org.springframework.retry.annotation.Retryable;

/** Spring Retry acquires the lock for each attempt, unless that could repeat a commit. */
class RetriedCallsTest extends DatabaseFixture {
  @EnableRetry
  static class Retries {}

  static class Unfenced {
    @Locked("a")
    @Retryable(backoff = @Backoff(1))
    public void run(Runnable work) {
      work.run();
    }
  }

  static class Fenced {
    @Locked(name = "a", fenced = true)
    @Retryable(retryFor = HoldfastException.class, backoff = @Backoff(1))
    public void run(Runnable work) {
      work.run();
    }
  }

  static class OnlyRollbacks {
    @Locked(name = "a", fenced = true)
    @Retryable(retryFor = FencedRollbackException.class, backoff = @Backoff(1))
    public void run(Runnable work) {
      work.run();
    }
  }

  static class Recovering {
    @Locked("a")
    @Retryable(retryFor = IllegalArgumentException.class, maxAttempts = 1)
    public boolean run() {
      throw new IllegalArgumentException();
    }

    @Recover
    public boolean holdsLock(IllegalArgumentException failure) {
      return Locks.currentLease().isPresent();
    }
  }

  @BeforeAll
  void startApplication() {
    start(
        Setup.JDBC,
        Retries.class,
        Unfenced.class,
        Fenced.class,
        OnlyRollbacks.class,
        Recovering.class);
  }

  @Test
  void lossAfterACommit_isNotRetried() {
    assertThatThrownBy(
            () -> context.getBean(Unfenced.class).run(steps(this::deposit, this::loseLock)))
        .isInstanceOf(LockLostException.class);
    assertThat(committed()).isOne();
  }

  @Test
  void partialCommit_isNotRepeated() {
    assertThatThrownBy(() ->
            context.getBean(Fenced.class).run(steps(this::deposit, this::loseLock, this::deposit)))
        .isInstanceOf(PartialCommitException.class);
    assertThat(committed()).isOne();
  }

  @Test
  void rollback_isRetriedUnderANewLease() {
    AtomicBoolean first = new AtomicBoolean(true);
    Runnable loseOnce =
        () -> {
          if (first.getAndSet(false)) {
            loseLock();
          }
        };

    context.getBean(OnlyRollbacks.class).run(transaction(this::deposit, loseOnce));

    assertThat(committed()).isOne();
  }

  @Test
  void recovery_runsUnderTheLock() {
    assertThat(context.getBean(Recovering.class).run()).isTrue();
  }
}
