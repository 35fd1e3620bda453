package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.ReentrantWaitException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.scheduling.annotation.Scheduled;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** What a guarded method does, seen by another client of the same store. */
class LockedTest {

  private static final String ADDRESS = "memory://LockedTest";
  private static final Duration LONG = Duration.ofSeconds(20);

  private final LockClient other = LockClient.connect(ADDRESS);
  private AnnotationConfigApplicationContext context;
  private Guarded guarded;

  /** Methods that run what the test wants. */
  static class Guarded {

    @Locked("k:#{#id}")
    public <T> T call(String id, Callable<T> work) throws Exception {
      return work.call();
    }

    @Locked("k:#{#id}")
    public long token(String id, @Nullable Lease lease) {
      return lease == null ? 0 : lease.fencingToken();
    }

    @Locked(name = "k:#{#p0}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public String skipped(String id) {
      return "ran";
    }

    @Locked(name = "k:#{#id}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public Optional<String> skippedOptional(String id) {
      return Optional.of("ran");
    }

    @Locked(name = "k:#{#id}", waitFor = "10ms")
    public void thrown(String id) {}

    @Locked(name = "k:#{#id}", waitFor = "0", fallback = "instead")
    public String withFallback(String id) {
      return "ran";
    }

    String instead(String id, LockNotAcquiredException failure) {
      return id + " is busy: " + failure.lockName();
    }

    @Locked(name = "job", atLeast = "300ms", atMost = "1h")
    @Scheduled(fixedDelay = 3_600_000, initialDelay = 3_600_000)
    public void job() {}

    @Locked(name = "k:#{#id}", atLeast = "300ms")
    public void longerThanAtLeast(String id) throws InterruptedException {
      Thread.sleep(300);
    }

    @Locked(name = "k:#{#id}", lease = "50ms", onLost = Locked.OnLost.LOG)
    public Lease outlived(String id, CompletableFuture<Void> lost, @Nullable Lease lease) {
      Objects.requireNonNull(lease).onLost(() -> lost.complete(null));
      lost.join();
      return lease;
    }

    @Locked(name = "k:#{#id}", mode = Locked.Mode.READ)
    public <T> T read(String id, Callable<T> work) throws Exception {
      return work.call();
    }

    @Locked(name = "k:#{#id}", lease = "50ms", onLost = Locked.OnLost.INTERRUPT)
    public void interrupted(String id) throws InterruptedException {
      Thread.sleep(LONG.toMillis());
    }

    @Locked("k:#{#id}")
    public CompletableFuture<String> future(String id, CompletableFuture<String> work) {
      return work;
    }

    @Locked(name = "k:#{#id}", waitFor = "0")
    public Mono<String> mono(String id, Mono<String> work, @Nullable Lease lease) {
      return work.map(text -> text + (lease != null && lease.isHeld()));
    }

    @Locked(name = "k:#{#id}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
    public Flux<String> flux(String id, Flux<String> work) {
      return work;
    }
  }

  @BeforeEach
  void start() {
    context = TestApplication.start(ADDRESS, Guarded.class);
    guarded = context.getBean(Guarded.class);
  }

  @AfterEach
  void stop() {
    context.close();
    other.close();
  }

  private boolean free(String id) throws InterruptedException {
    Optional<Lease> lease = other.lock("k:" + id).tryAcquire(Duration.ZERO);
    lease.ifPresent(Lease::close);
    return lease.isPresent();
  }

  @Test
  void lock_isHeldDuringTheCall_andFreeAfterIt() throws Exception {
    assertThat(guarded.<Boolean>call("a", () -> free("a"))).isFalse();
    assertThat(free("a")).isTrue();
    assertThatThrownBy(
            () ->
                guarded.call(
                    "a",
                    () -> {
                      throw new IllegalStateException("of the body");
                    }))
        .hasMessage("of the body");
    assertThat(free("a")).isTrue();
  }

  @Test
  void lease_isAtHand_asParameterAndInTheThread() throws Exception {
    long first = guarded.token("b", null);
    assertThat(guarded.token("b", null)).isGreaterThan(first);
    assertThat(guarded.<String>call("b", () -> Locks.currentLease().orElseThrow().name()))
        .isEqualTo("k:b");
    assertThat(Locks.currentLease()).isEmpty();
  }

  @Test
  void sameThread_takesItsLockAgain_butNotToWriteWhereItReads() throws Exception {
    assertThat(guarded.<String>call("c", () -> guarded.call("c", () -> "inner")))
        .isEqualTo("inner");
    assertThat(guarded.<String>call("c", () -> guarded.read("c", () -> "inner")))
        .isEqualTo("inner");
    assertThatThrownBy(() -> guarded.read("c", () -> guarded.call("c", () -> "inner")))
        .isInstanceOf(ReentrantWaitException.class);
    assertThat(free("c")).isTrue();
  }

  @Test
  void readers_runTogether() throws Exception {
    try (Lease reading = other.readWriteLock("k:d").readLock().acquire(LONG)) {
      assertThat(guarded.<Boolean>read("d", () -> free("d"))).isFalse();
      assertThat(reading.isHeld()).isTrue();
    }
  }

  @Test
  void busyLock_isSkipped_thrown_orAnsweredByTheFallback() throws Exception {
    try (Lease busy = other.lock("k:e").acquire(LONG)) {
      assertThat(guarded.skipped("e")).isNull();
      assertThat(guarded.skippedOptional("e")).isEmpty();
      assertThat(guarded.withFallback("e")).isEqualTo("e is busy: k:e");
      assertThatThrownBy(() -> guarded.thrown("e"))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("Lock 'k:e' was not acquired within 10ms")
          .hasMessageContaining("held by holdfast");
      assertThat(busy.isHeld()).isTrue();
    }
    assertThat(guarded.skipped("e")).isEqualTo("ran");
    assertThat(guarded.skippedOptional("e")).contains("ran");
    assertThat(guarded.withFallback("e")).isEqualTo("ran");
  }

  @Test
  void job_isSkippedWhenTaken_andHeldForItsLeastTime() throws Exception {
    try (Lease busy = other.lock("job").acquire(LONG)) {
      guarded.job();
      assertThat(busy.isHeld()).isTrue();
    }
    long startNanos = System.nanoTime();
    guarded.job();
    try (Lease afterwards = other.lock("job").acquire(LONG)) {
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThanOrEqualTo(Duration.ofMillis(300));
      assertThat(afterwards.isHeld()).isTrue();
    }
  }

  @Test
  void lostLock_interruptsAndIsReported_andLeavesNoInterruptBehind() {
    assertThatThrownBy(() -> guarded.interrupted("f"))
        .isInstanceOf(InterruptedException.class)
        .satisfies(
            failure ->
                assertThat(failure.getSuppressed()[0]).isInstanceOf(LockLostException.class));
    assertThat(Thread.currentThread().isInterrupted()).isFalse();
  }

  @Test
  void lostLock_isOnlyLoggedWhereAGuardDecides() {
    Lease lease = guarded.outlived("l", new CompletableFuture<>(), null);
    assertThat(lease.lossReason()).isPresent();
  }

  @Test
  void leastTime_countsFromTheBeginning() throws Exception {
    guarded.longerThanAtLeast("m");
    assertThat(free("m")).isTrue();
  }

  @Test
  void future_holdsTheLockUntilItCompletes() throws Exception {
    CompletableFuture<String> work = new CompletableFuture<>();
    CompletableFuture<String> result = guarded.future("g", work);
    assertThat(free("g")).isFalse();
    work.complete("done");
    assertThat(result.get()).isEqualTo("done");
    assertThat(free("g")).isTrue();

    CompletableFuture<String> failing = new CompletableFuture<>();
    CompletableFuture<String> failed = guarded.future("g", failing);
    failing.completeExceptionally(new IllegalStateException("of the work"));
    assertThatThrownBy(failed::get).hasRootCauseMessage("of the work");
    assertThat(free("g")).isTrue();

    CompletableFuture<String> endless = new CompletableFuture<>();
    guarded.future("g", endless).cancel(true);
    assertThat(endless).isCancelled();
    await().atMost(LONG).until(() -> free("g"));
    assertThatThrownBy(() -> guarded.call("g", () -> guarded.future("g", endless)))
        .isInstanceOf(ReentrantWaitException.class);
  }

  @Test
  void publishers_holdTheLockWhileTheyAreSubscribedTo() throws Exception {
    Sinks.One<String> sink = Sinks.one();
    Mono<String> mono = guarded.mono("h", sink.asMono(), null);
    assertThat(free("h")).isTrue();
    AtomicReference<String> seen = new AtomicReference<>();
    var subscription = mono.subscribe(seen::set);
    await().atMost(LONG).until(() -> !free("h"));
    assertThatThrownBy(() -> guarded.mono("h", Mono.just("x"), null).block())
        .isInstanceOf(LockNotAcquiredException.class);
    assertThat(guarded.flux("h", Flux.just("x")).collectList().block()).isEmpty();
    sink.tryEmitValue("held ").orThrow();
    await().atMost(LONG).until(() -> "held true".equals(seen.get()));
    await().atMost(LONG).until(() -> free("h"));
    assertThat(subscription.isDisposed()).isTrue();
    assertThat(guarded.flux("h", Flux.just("x", "y")).collectList().block())
        .containsExactly("x", "y");

    var endless = guarded.flux("h", Flux.never()).subscribe();
    await().atMost(LONG).until(() -> !free("h"));
    endless.dispose();
    await().atMost(LONG).until(() -> free("h"));
  }

  @Test
  void end_waitsForTheCallsUnderWay_andLetsNoOtherIn() throws Exception {
    CompletableFuture<String> work = new CompletableFuture<>();
    CompletableFuture<String> result = guarded.future("i", work);
    Thread closing = new Thread(context::close);
    closing.start();
    await()
        .atMost(LONG)
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> guarded.token("j", null))
                    .hasMessageContaining("the application is shutting down"));
    assertThat(free("i")).isFalse();
    work.complete("in order");
    assertThat(result.get()).isEqualTo("in order");
    closing.join(LONG.toMillis());
    assertThat(closing.isAlive()).isFalse();
    assertThat(free("i")).isTrue();
  }
}
