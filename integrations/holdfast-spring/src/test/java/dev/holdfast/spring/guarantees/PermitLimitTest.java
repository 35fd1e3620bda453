package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.Permits;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import reactor.core.publisher.Mono;

/** No more calls run at once than they declare permits. */
class PermitLimitTest extends LockFixture {
  static class Service {
    @Locked(name = "#{#name}", permits = "1", waitFor = "0")
    public void blocking(String name, Runnable work) {
      work.run();
    }

    @Locked(name = "#{#name}", permits = "1", waitFor = "0")
    public Mono<Void> reactive(String name, Runnable work) {
      return Mono.fromRunnable(work);
    }
  }

  private Service service;
  private String name;
  private DistributedSemaphore semaphore;

  @BeforeAll
  void startApplication() {
    start(interceptions.wrap(LockClient.class, client), Service.class);
    service = context.getBean(Service.class);
  }

  @BeforeEach
  void chooseSemaphore() {
    name = UUID.randomUUID().toString();
    semaphore = other.semaphore(name);
  }

  private void call(boolean reactive, Runnable work) {
    if (reactive) {
      service.reactive(name, work).block(TIMEOUT);
    } else {
      service.blocking(name, work);
    }
  }

  private void assertBusy(boolean reactive) {
    assertThatThrownBy(() -> call(reactive, LockFixture::mustNotRun))
        .isInstanceOf(LockNotAcquiredException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largerTotal_isLoweredBeforeTheCall_evenAfterAFailedAttempt(boolean reactive)
      throws Exception {
    assertThat(semaphore.trySetPermits(3)).isTrue();
    interceptions.failNext(
        "addPermits", new StoreUnavailableException("no answer", name, store, null));
    assertThatThrownBy(() -> call(reactive, LockFixture::mustNotRun)).hasMessage("no answer");

    try (Permits taken = semaphore.tryAcquire(1, TIMEOUT).orElseThrow()) {
      assertBusy(reactive);
      assertBusy(reactive);
      assertThat(taken.isHeld()).isTrue();
    }
    assertThatThrownBy(() -> call(reactive, LockFixture::failWork)).hasMessage("work failed");
    assertThat(semaphore.availablePermits()).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void largerTotalThatAnotherInstanceIsChanging_isNotUsed(boolean reactive) {
    assertThat(semaphore.trySetPermits(3)).isTrue();

    lock(name + ":permits").client(other).run(() -> assertBusy(reactive));
  }

  @Test
  void resizeThatAnotherInstanceHasJustMade_isNotAppliedAgain() {
    assertThat(semaphore.trySetPermits(1)).isTrue();
    interceptions.onNext(
        "tryAcquire",
        call -> {
          semaphore.addPermits(1);
          return call.proceed();
        });

    lock(name).permits(2).run(() -> {});

    assertThat(semaphore.availablePermits()).isEqualTo(2);
  }

  @Test
  void resizeThatLostItsLock_changesNothing() {
    assertThat(semaphore.trySetPermits(1)).isTrue();
    interceptions.onNext(
        "tryAcquire",
        call -> {
          Optional<?> granted = (Optional<?>) call.proceed();
          lose((Lease) granted.orElseThrow());
          return granted;
        });

    assertThatThrownBy(() -> lock(name).permits(2).run(LockFixture::mustNotRun))
        .isInstanceOf(LockLostException.class);
    assertThat(semaphore.availablePermits()).isOne();
  }

  @Test
  void unansweredResize_makesTheNextCallCheckTheTotal() {
    lock(name).permits(1).run(() -> {});
    interceptions.loseNextReply(
        "addPermits", new StoreUnavailableException("no answer", name, store, null));
    assertThatThrownBy(() -> lock(name).permits(3).run(() -> {})).hasMessage("no answer");

    assertThat(lock(name).permits(1).call(semaphore::availablePermits)).isZero();
  }

  @Test
  void template_cannotRaiseTheLimitOfAnAnnotation() {
    call(false, () -> {});

    assertThatThrownBy(() -> lock(name).permits(2).run(LockFixture::mustNotRun))
        .isInstanceOf(LockedDeclarationException.class);
  }

  @Test
  void permitThatOvertakesTheCancellation_isReleased() throws Exception {
    call(true, () -> {});
    Permits permit = client.semaphore(name).tryAcquire(1, TIMEOUT).orElseThrow();
    interceptions.onNext(
        "acquireAsync",
        call ->
            new CompletableFuture<Permits>() {
              @Override
              public boolean cancel(boolean interrupt) {
                complete(permit);
                return false;
              }
            });

    service.reactive(name, LockFixture::mustNotRun).subscribe().dispose();

    until(() -> semaphore.availablePermits() == 1);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void lostPermit_failsTheCall(boolean reactive) {
    LockClient closing = LockClient.connect(store);
    call(reactive, () -> {});
    interceptions.onNext("semaphore", call -> closing.semaphore(name));

    assertThatThrownBy(() -> call(reactive, () -> closing.shutdown(Duration.ZERO)))
        .hasStackTraceContaining(LockLostException.class.getName());
  }
}
