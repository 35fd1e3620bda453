package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LossReason;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.Locked;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.scheduling.support.ScheduledMethodRunnable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

/** Every kind of call runs its work only under the lock, releases it, and reports its loss. */
class CallKindsTest extends LockFixture {
  enum Kind {
    VALUE,
    SKIPPING,
    FALLBACK,
    JOB,
    FUTURE,
    MONO,
    MONO_FALLBACK,
    FLUX_SKIPPING,
    TEMPLATE,
    TEMPLATE_SKIPPING
  }

  static class Service {
    private Runnable jobWork;

    @Locked(name = "a", waitFor = "0")
    public void value(Runnable work) {
      work.run();
    }

    @Locked(name = "a", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public void skipping(Runnable work) {
      work.run();
    }

    @Locked(name = "a", waitFor = "0", fallback = "ignore")
    public void fallback(Runnable work) {
      work.run();
    }

    void ignore(Runnable work) {}

    public void setJobWork(Runnable work) {
      jobWork = work;
    }

    @Locked("a")
    @Scheduled(cron = "@yearly")
    public void job() {
      jobWork.run();
    }

    @Locked(name = "a", waitFor = "0")
    public CompletableFuture<String> future(Runnable work) {
      work.run();
      return CompletableFuture.completedFuture("done");
    }

    @Locked(name = "a", waitFor = "0")
    public Mono<String> mono(Runnable work) {
      work.run();
      return Mono.just("done");
    }

    @Locked(name = "a", waitFor = "0", fallback = "empty")
    public Mono<String> monoFallback(Runnable work) {
      work.run();
      return Mono.just("done");
    }

    Mono<String> empty(Runnable work) {
      return Mono.empty();
    }

    @Locked(name = "a", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public Flux<String> fluxSkipping(Runnable work) {
      work.run();
      return Flux.just("done");
    }

    @Locked("a")
    public void interruptible() throws InterruptedException {
      mustNotRun();
    }
  }

  private Service service;

  @BeforeAll
  void startApplication() {
    start(interceptions.wrap(LockClient.class, client), Service.class);
    service = context.getBean(Service.class);
  }

  private void call(Kind kind, Runnable work) throws Throwable {
    try {
      switch (kind) {
        case VALUE -> service.value(work);
        case SKIPPING -> service.skipping(work);
        case FALLBACK -> service.fallback(work);
        case JOB -> {
          service.setJobWork(work);
          new ScheduledMethodRunnable(service, "job").run();
        }
        case FUTURE -> service.future(work).get();
        case MONO -> service.mono(work).toFuture().get();
        case MONO_FALLBACK -> service.monoFallback(work).toFuture().get();
        case FLUX_SKIPPING -> service.fluxSkipping(work).then().toFuture().get();
        case TEMPLATE -> lock("a").run(work);
        case TEMPLATE_SKIPPING -> lock("a").tryRun(work);
      }
    } catch (ExecutionException failed) {
      throw failed.getCause();
    }
  }

  @ParameterizedTest
  @EnumSource
  void work_runsOnceUnderTheLock(Kind kind) throws Throwable {
    List<Boolean> held = new ArrayList<>();

    call(kind, () -> held.add(lease().isHeld()));

    assertThat(held).containsExactly(true);
    assertThat(isLocked("a")).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void lockHeldByAReader_keepsTheWorkFromRunning(Kind kind) throws Exception {
    try (Lease reader = other.readWriteLock("a").readLock().acquire(TIMEOUT)) {
      Throwable thrown = catchThrowable(() -> call(kind, LockFixture::mustNotRun));

      switch (kind) {
        case VALUE, FUTURE, MONO, TEMPLATE ->
            assertThat(thrown).isInstanceOf(LockNotAcquiredException.class);
        default -> assertThat(thrown).isNull();
      }
      assertThat(reader.isHeld()).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void storeFailure_isNeitherAGrantNorABusyLock(Kind kind) {
    var failure = new StoreUnavailableException("no answer", "a", store, null);
    interceptions.failNext("acquire", failure);
    interceptions.failNext("tryAcquire", failure);
    interceptions.onNext("acquireAsync", call -> CompletableFuture.failedFuture(failure));

    assertThatThrownBy(() -> call(kind, LockFixture::mustNotRun)).isSameAs(failure);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = "(MONO|FLUX).*")
  void interrupt_cancelsTheCall_andStaysSet(Kind kind) {
    Thread.currentThread().interrupt();

    assertThatThrownBy(() -> call(kind, LockFixture::mustNotRun))
        .isInstanceOf(CancellationException.class);
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void interrupt_isThrownIfTheMethodDeclaresIt() {
    Thread.currentThread().interrupt();

    assertThatThrownBy(service::interruptible).isInstanceOf(InterruptedException.class);
  }

  @ParameterizedTest
  @EnumSource
  void errorOfTheWork_releasesTheLock_andLeavesNothingToReenter(Kind kind) {
    Error error = new Error("work failed");

    assertThatThrownBy(() ->
            call(
                kind,
                () -> {
                  throw error;
                }))
        .isSameAs(error);

    assertThat(isLocked("a")).isFalse();
    assertThat(lock("a").call(() -> isLocked("a"))).isTrue();
  }

  /** A skipped call would tell the caller that nothing has run. */
  @ParameterizedTest
  @EnumSource
  void busyLockInsideTheWork_reachesTheCaller(Kind kind) {
    var busy = new LockNotAcquiredException("busy", "b", store, null);

    assertThatThrownBy(() ->
            call(
                kind,
                () -> {
                  throw busy;
                }))
        .isSameAs(busy);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.MATCH_NONE, names = "(MONO|FLUX).*")
  void lostLock_isThrown_orAddedToTheFailureOfTheWork(Kind kind) {
    assertThatThrownBy(() -> call(kind, this::loseLock)).isInstanceOf(LockLostException.class);
    until(() -> !isLocked("a"));

    Throwable thrown =
        catchThrowable(() -> call(kind, steps(this::loseLock, LockFixture::failWork)));

    assertThat(thrown).hasMessage("work failed");
    assertThat(thrown.getSuppressed()).singleElement().isInstanceOf(LockLostException.class);
  }

  /** The work was protected, and an exception could make the caller repeat it. */
  @Test
  void unconfirmedRelease_doesNotFailTheCall() {
    interceptions.loseNextReply(
        "close", new ReleaseUnknownException("no answer", "a", store, null));

    assertThat(lock("a").call(() -> "done")).isEqualTo("done");
  }

  @Test
  void lossThatOnlyTheReleaseFinds_isThrown() {
    var lost = new LockLostException("lost", "a", store, LossReason.EXPIRED);
    interceptions.loseNextReply("close", lost);

    assertThatThrownBy(() -> service.value(() -> {}))
        .isInstanceOf(LockLostException.class)
        .hasMessage("lost. Holdfast has seen no commit under this lock");
  }
}
