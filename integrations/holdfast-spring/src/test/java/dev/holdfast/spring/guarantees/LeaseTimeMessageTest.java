package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.PartialCommitException;
import java.sql.Connection;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each exception for a lost lock states the lease time if, and only if, that has ended it. */
@SuppressWarnings("LockNotBeforeTry") // The unlocks are under test.
class LeaseTimeMessageTest extends FencedLockFixture {

  private static final String STATED = "lease time of 700ms had run out";

  enum Form {
    ANNOTATION,
    TEMPLATE,
    GET_LOCK
  }

  static class Timed {
    @Locked(name = "a", lease = "700ms", waitFor = "0", fenced = true)
    public void fenced(Runnable work) {
      work.run();
    }
  }

  LeaseTimeMessageTest() {
    context.register(Timed.class);
  }

  private void run(Form form, Runnable... steps) {
    Runnable work = steps(steps);
    switch (form) {
      case ANNOTATION -> context.getBean(Timed.class).fenced(work);
      case TEMPLATE -> lock("a").lease(Duration.ofMillis(700)).fenced().run(work);
      case GET_LOCK -> {
        HoldfastLock lock = fenced("a");
        lock.lock(700, MILLISECONDS);
        try {
          work.run();
        } finally {
          if (lock.isHeldByCurrentThread()) {
            lock.unlock();
          } else {
            failing(LockLostException.class, lock::unlock).run();
          }
        }
      }
    }
  }

  private void expire() {
    awaitEnd("a");
  }

  @ParameterizedTest
  @EnumSource
  void rollback_statesIt(Form form) {
    assertThatThrownBy(() -> run(form, this::expire, transaction(this::deposit)))
        .isInstanceOf(FencedRollbackException.class)
        .hasMessageContaining(STATED);
  }

  @ParameterizedTest
  @EnumSource
  void partialCommit_statesIt(Form form) {
    Runnable deposit = transaction(this::deposit);

    assertThatThrownBy(() -> run(form, deposit, this::expire, deposit))
        .isInstanceOf(PartialCommitException.class)
        .hasMessageContaining(STATED);
  }

  @ParameterizedTest
  @EnumSource
  void timeoutOnTheGuardsRow_statesIt(Form form) throws Exception {
    try (Connection blocker = outside.getDataSource().getConnection()) {
      blocker.setAutoCommit(false);
      JdbcGuard.create().check(blocker, "a", 1);

      assertThatThrownBy(() -> run(form, transaction(this::deposit)))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining(STATED);
    }
  }

  @ParameterizedTest
  @EnumSource
  void revocation_doesNotBlameIt(Form form) {
    assertThatThrownBy(() -> run(form, losing("a"), transaction(this::deposit)))
        .isInstanceOf(FencedRollbackException.class)
        .hasMessageNotContaining("lease time");
  }

  @ParameterizedTest
  @EnumSource
  void staleTokenBeforeItRunsOut_doesNotBlameIt(Form form) {
    overtaking("a").run();
    Runnable deposit = transaction(this::deposit);
    Runnable rejected = failing(FencedRollbackException.class, deposit);

    assertThatThrownBy(() -> run(form, rejected, this::expire, deposit))
        .isInstanceOf(FencedRollbackException.class)
        .hasMessageNotContaining("lease time");
  }

  @Test
  void unfencedUnlock_andCommit_stateIt() {
    Runnable locking = () -> get("a").lock(700, MILLISECONDS);

    assertThatThrownBy(transaction(locking, this::deposit, this::expire)::run)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining(STATED);
    assertThatThrownBy(get("a")::unlock).hasMessageContaining(STATED);
  }
}
