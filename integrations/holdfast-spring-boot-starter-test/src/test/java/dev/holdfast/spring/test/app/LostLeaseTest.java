package dev.holdfast.spring.test.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.test.TestLocks;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.annotation.Transactional;

/** The recipes of the page on testing an application. */
@Tag("slow")
@SpringBootTest(
    properties = {"spring.data.jdbc.repositories.enabled=false", "holdfast.default-wait=0"})
@Import({NoteService.class, Notes.Jpa.class})
class LostLeaseTest {

  @Autowired private NoteService service;
  @Autowired private NoteRepository notes;
  @Autowired private LockClient locks;

  @AfterEach
  void deleteNotes() {
    notes.deleteAll();
  }

  private void revoke() {
    TestLocks.revoke(locks, NoteService.LOCK);
  }

  @Test
  void fencedMethod_rollsBack_andCanBeRetried() {
    assertThatThrownBy(() -> service.addFenced(this::revoke))
        .isInstanceOf(FencedRollbackException.class);
    assertThat(notes.count()).isZero();

    service.addFenced(() -> {});
    assertThat(notes.count()).isOne();
  }

  @Test
  void unfencedMethod_isRolledBack_andReportsTheLoss() {
    assertThatThrownBy(() -> service.addLocked(this::revoke)).isInstanceOf(LockLostException.class);
    assertThat(notes.count()).isZero();
  }

  @Test
  void interruptibleMethod_continuesWithItsInterruptStatusSet() {
    AtomicBoolean interrupted = new AtomicBoolean();

    assertThatThrownBy(() ->
            service.runInterruptibly(() -> {
              revoke();
              interrupted.set(Thread.currentThread().isInterrupted());
            }))
        .isInstanceOf(LockLostException.class);

    assertThat(interrupted).isTrue();
    assertThat(Thread.interrupted()).isFalse();
  }

  @Test
  @Transactional
  void fencedMethod_inTheTestsTransaction_isNotRolledBack() {
    service.addFenced(this::revoke);
    assertThat(notes.count()).isOne();
  }

  @Test
  void leaseOfTheTestsOwnThread_makesTheLockBusy() throws InterruptedException {
    try (Lease held = locks.lock(NoteService.LOCK).acquire(Duration.ZERO)) {
      assertThatThrownBy(() -> service.addLocked(() -> {}))
          .isInstanceOf(LockNotAcquiredException.class);
      assertThat(held.isHeld()).isTrue();
    }
    assertThat(notes.count()).isZero();
  }
}
