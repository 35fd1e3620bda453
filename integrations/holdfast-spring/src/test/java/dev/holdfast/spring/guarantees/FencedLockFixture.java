package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import java.sql.Connection;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.springframework.transaction.annotation.Propagation;

/** An application for the tests of {@code HoldfastLock.fenced()}. */
abstract class FencedLockFixture extends GetLockFixture {

  /** The template is lazy here, so startup has not done this. */
  @BeforeAll
  void createGuardTable() {
    under("a", transaction(this::depositWithSql)).run();
  }

  /** A thread that is still fenced by a released lock could not commit. */
  @AfterEach
  void threadIsNoLongerFenced() {
    outside.update("DELETE FROM " + JdbcGuard.create().table());
    int before = committed();
    transaction(this::deposit).run();
    assertThat(committed()).isEqualTo(before + 1);
  }

  HoldfastLock fenced(String name) {
    return get(name).fenced();
  }

  /** Returns work that runs the steps in Redisson's idiom. */
  static Runnable under(HoldfastLock lock, Runnable... steps) {
    return () -> {
      assertThat(lock.tryLock()).isTrue();
      try {
        steps(steps).run();
      } finally {
        if (lock.isHeldByCurrentThread()) {
          lock.unlock();
        }
      }
    };
  }

  Runnable under(String name, Runnable... steps) {
    return under(fenced(name), steps);
  }

  Runnable locking(String name) {
    return fenced(name)::lock;
  }

  Runnable unlocking(String name) {
    return get(name)::unlock;
  }

  Runnable losing(String name) {
    return () -> lose(name);
  }

  /** Records the token of a later holder, of which the lock client knows nothing. */
  Runnable overtaking(String name) {
    return () ->
        outside.execute((Connection connection) -> {
          connection.setAutoCommit(false);
          JdbcGuard.create().check(connection, name, Long.MAX_VALUE / 2);
          connection.commit();
          return null;
        });
  }

  Runnable withoutTransaction(Runnable... steps) {
    return () -> template(Propagation.NOT_SUPPORTED).executeWithoutResult(it -> steps(steps).run());
  }

  static Runnable failing(Class<?> type, Runnable work) {
    return () -> assertThatThrownBy(work::run).isInstanceOf(type);
  }

  void assertStores(int deposits, Runnable... steps) {
    int before = committed();
    steps(steps).run();
    assertThat(committed()).isEqualTo(before + deposits);
  }

  void assertRolledBack(Runnable work) {
    assertStores(0, failing(FencedRollbackException.class, work));
  }
}
