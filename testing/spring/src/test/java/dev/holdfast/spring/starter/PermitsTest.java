package dev.holdfast.spring.starter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import reactor.core.Disposable;
import reactor.core.publisher.Mono;

/** Tests {@code @Locked(permits = ...)} on two instances that share a Redis server. */
class PermitsTest {

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  @Import(Exports.class)
  static class Application {}

  static class Exports {
    @Locked(name = "#{#name}", permits = "${limit}", waitFor = "2m")
    public <T> T run(String name, Supplier<T> work) {
      return work.get();
    }

    @Locked(name = "#{#name}", permits = "${limit}", waitFor = "0")
    public void withoutWaiting(String name) {}

    @Locked(name = "#{#name}", permits = "${limit}", waitFor = "2m")
    public Mono<String> reactive(String name, Mono<String> work) {
      return work;
    }

    @Locked(name = "#{#name}", permits = "${limit}", waitFor = "0")
    public Mono<String> reactiveWithoutWaiting(String name) {
      return Mono.just("done");
    }

    @Locked(name = "#{#name}", permits = "7")
    public void withAnotherTotal(String name) {}

    @Locked(name = "#{#name}", waitFor = "0")
    public <T> T exclusively(String name, Supplier<T> work) {
      return work.get();
    }
  }

  private static RedisServer redis;
  private static Instance first;
  private static Instance second;

  @BeforeAll
  static void start() {
    redis = RedisServer.start();
    first = Instance.start(Application.class, redis, "limit=3");
    second = Instance.start(Application.class, redis, "limit=3");
  }

  @AfterAll
  static void stop() {
    second.close();
    first.close();
    redis.close();
  }

  private static Exports exports(int index) {
    return (index % 2 == 0 ? first : second).bean(Exports.class);
  }

  private static DistributedSemaphore semaphore(String name) {
    return first.bean(LockClient.class).semaphore(name);
  }

  private static <T> CompletableFuture<T> inNewThread(Supplier<T> work) {
    return CompletableFuture.supplyAsync(work, task -> new Thread(task).start());
  }

  @Test
  void callsBeyondTheLimit_waitOnAllInstances() {
    AtomicInteger started = new AtomicInteger();
    CompletableFuture<Boolean> finish = new CompletableFuture<>();
    List<CompletableFuture<Boolean>> calls = new ArrayList<>();
    for (int i = 0; i < 8; i++) {
      Exports exports = exports(i);
      calls.add(
          inNewThread(
              () -> exports.run("limit", () -> started.incrementAndGet() > 0 && finish.join())));
    }
    await().until(() -> started.get() >= 3 && !semaphore("limit").inspect().queue().isEmpty());

    assertThatThrownBy(() -> exports(0).withoutWaiting("limit"))
        .isInstanceOf(LockNotAcquiredException.class)
        .hasMessageContaining("at most 3 calls");
    assertThat(started).hasValue(3);
    finish.complete(true);
    assertThat(calls).allMatch(CompletableFuture::join);
    assertThat(semaphore("limit").availablePermits()).isEqualTo(3);
  }

  @Test
  void nestedCall_reusesThePermit_butNotAsTheLockOfTheSameName() {
    Exports exports = exports(0);
    exports.run(
        "nested",
        () -> {
          assertThat(exports.run("nested", semaphore("nested")::availablePermits)).isEqualTo(2);
          assertThat(Locks.currentLease()).isEmpty();
          return assertThat(
                  exports.exclusively(
                      "nested", first.bean(LockClient.class).lock("nested")::isLocked))
              .isTrue();
        });
  }

  @Test
  void storedTotal_isChangedOnce_byInstancesThatStartTogether() {
    for (int stored : List.of(1, 50)) {
      String name = "resized" + stored;
      semaphore(name).trySetPermits(stored);
      List<CompletableFuture<Long>> totals = new ArrayList<>();
      for (int i = 0; i < 6; i++) {
        Exports exports = exports(i);
        totals.add(
            inNewThread(() -> exports.run(name, () -> semaphore(name).inspect().capacity())));
      }
      assertThat(totals).extracting(CompletableFuture::join).containsOnly(3L);
    }
  }

  @Test
  void totalThatAnotherInstanceIsChanging_isAwaitedOnlyWithinWaitFor() throws Exception {
    Exports exports = exports(0);
    LockClient resizer = second.bean(LockClient.class);
    semaphore("lower").trySetPermits(1);
    semaphore("higher").trySetPermits(50);
    CompletableFuture<Long> patient;
    CompletableFuture<String> patientReactive;

    try (var _ = resizer.lock("lower:permits").acquire();
        var unusedToo = resizer.lock("higher:permits").acquire()) {
      patientReactive =
          exports.reactive("higher", Mono.fromSupplier(() -> "of " + total("higher"))).toFuture();
      patient = inNewThread(() -> exports.run("higher", () -> total("higher")));

      // A lower total is within the declared limit, so it can be used meanwhile.
      exports.withoutWaiting("lower");
      assertThat(exports.reactiveWithoutWaiting("lower").block()).isEqualTo("done");
      assertThatThrownBy(() -> exports.withoutWaiting("higher"))
          .hasMessageStartingWith("No permit of semaphore 'higher'");
      assertThatThrownBy(exports.reactiveWithoutWaiting("higher")::block)
          .hasMessageStartingWith("No permit of semaphore 'higher'");
    }

    assertThat(patient.join()).isEqualTo(3);
    assertThat(patientReactive.join()).isEqualTo("of 3");
    assertThat(exports.run("lower", () -> total("lower"))).isEqualTo(3);
  }

  private static long total(String name) {
    return semaphore(name).inspect().capacity();
  }

  @Test
  void deletedTotal_isSetAgain() {
    Supplier<Integer> available = semaphore("deleted")::availablePermits;
    for (int round = 0; round < 2; round++) {
      assertThat(exports(0).run("deleted", available)).isEqualTo(2);
      assertThat(semaphore("deleted").delete()).isTrue();
      assertThat(
              exports(1)
                  .reactive("deleted", Mono.fromSupplier(available).map(String::valueOf))
                  .block())
          .isEqualTo("2");
      assertThat(semaphore("deleted").delete()).isTrue();
    }
  }

  /** Each call is the first with this name in its instance, and so has only just set the total. */
  @Test
  void totalThatIsLostDuringAWait_isSetAgain() throws InterruptedException {
    DistributedSemaphore semaphore = semaphore("lost");
    semaphore.trySetPermits(3);
    List<CompletableFuture<String>> calls;
    try (var all = semaphore.acquire(3)) {
      calls =
          List.of(
              inNewThread(() -> exports(0).run("lost", () -> "done")),
              exports(1).reactive("lost", Mono.just("done")).toFuture());
      await().until(() -> semaphore.inspect().queue().size() == 2);
      assertThat(semaphore.delete()).isTrue();
      await().until(() -> semaphore.inspect().queue().size() == 2);
    }

    assertThat(calls).map(CompletableFuture::join).containsOnly("done");
  }

  @Test
  void cancelledPublishers_leaveNoPermitHeld() {
    AtomicInteger started = new AtomicInteger();
    Mono<String> endless = Mono.<String>never().doOnSubscribe(it -> started.incrementAndGet());
    List<Disposable> calls = new ArrayList<>();
    for (int i = 0; i < 6; i++) {
      calls.add(exports(i).reactive("cancelled", endless).subscribe());
    }
    await().until(() -> started.get() >= 3 && !semaphore("cancelled").inspect().queue().isEmpty());
    assertThat(started).hasValue(3);

    calls.forEach(Disposable::dispose);
    await()
        .until(
            semaphore("cancelled")::inspect,
            view -> view.holders().isEmpty() && view.queue().isEmpty());
  }

  @Test
  void layoutWithoutSemaphores_failsStartup() {
    assertThatThrownBy(() ->
            Instance.start(Application.class, redis, "limit=3", "holdfast.redis.layout=redisson")
                .close())
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("cannot use permits");
  }

  private static HoldfastTemplate.Call template(int index, String name, int permits) {
    return (index % 2 == 0 ? first : second)
        .bean(HoldfastTemplate.class)
        .lock(name)
        .permits(permits);
  }

  @Test
  void templateWithAChangedNumber_resizesTheSemaphore() {
    for (int permits : List.of(2, 5, 1, 2)) {
      AtomicInteger started = new AtomicInteger();
      CompletableFuture<Boolean> finish = new CompletableFuture<>();
      List<CompletableFuture<Boolean>> calls = new ArrayList<>();
      for (int i = 0; i < permits; i++) {
        HoldfastTemplate.Call call = template(i, "plan", permits);
        calls.add(
            inNewThread(() -> call.call(() -> started.incrementAndGet() > 0 && finish.join())));
      }
      try {
        await().until(() -> started.get() == permits);
        for (int i = 0; i < 2; i++) {
          assertThat(template(i, "plan", permits).waitFor(Duration.ZERO).tryRun(() -> {}))
              .isFalse();
        }
      } finally {
        finish.complete(true);
      }
      assertThat(calls).allMatch(CompletableFuture::join);
      assertThat(semaphore("plan").availablePermits()).isEqualTo(permits);
    }
  }

  @Test
  void templateWithALowerNumber_waitsForTheEarlierHolders() {
    HoldfastTemplate.Call lowered = template(0, "shrunk", 1).waitFor(Duration.ZERO);
    Supplier<Boolean> attempt = () -> inNewThread(() -> lowered.tryRun(() -> {})).join();
    assertThat(template(0, "shrunk", 5).call(attempt)).isFalse();
    assertThat(attempt.get()).isTrue();
  }

  /** The instances of a rolling deploy must not resize the semaphore in turn. */
  @Test
  void templateWithAnUnchangedNumber_keepsAnotherInstancesTotal() {
    assertThat(template(0, "deploy", 2).call(() -> total("deploy"))).isEqualTo(2);
    assertThat(template(1, "deploy", 5).call(() -> total("deploy"))).isEqualTo(5);
    assertThat(template(0, "deploy", 2).call(() -> total("deploy"))).isEqualTo(5);
  }

  @Test
  void template_cannotChangeTheNumberOfAnAnnotation() {
    template(0, "mixed", 3).run(() -> {});
    exports(0).withoutWaiting("mixed");
    template(0, "mixed", 3).run(() -> {});
    assertThatThrownBy(() -> template(0, "mixed", 5).run(() -> {}))
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("declares 5 permits");
    assertThat(exports(0).run("mixed", () -> total("mixed"))).isEqualTo(3);
  }

  @Test
  void twoTotalsForOneName_areRefused() {
    exports(0).withoutWaiting("conflict");
    assertThatThrownBy(() -> exports(0).withAnotherTotal("conflict"))
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("declares 7 permits");
    assertThat(semaphore("conflict").availablePermits()).isEqualTo(3);
  }
}
