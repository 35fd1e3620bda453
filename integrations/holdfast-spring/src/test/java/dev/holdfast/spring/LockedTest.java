package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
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

/** Tests {@code @Locked} methods, observed through a second client of the same store. */
class LockedTest {

  private static final String ADDRESS = "memory://LockedTest";
  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private final LockClient other = LockClient.connect(ADDRESS);
  private AnnotationConfigApplicationContext context;
  private LockedService service;

  /** Annotated methods, most of which run work that the test supplies. */
  static class LockedService {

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

    @Locked(name = "k:#{#id}", waitFor = "0", fallback = "onBusy")
    public String withFallback(String id) {
      return "ran";
    }

    String onBusy(String id, LockNotAcquiredException failure) {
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
    public Lease outliveLease(String id, CompletableFuture<Void> lost, @Nullable Lease lease) {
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
      Thread.sleep(TIMEOUT.toMillis());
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
    context = TestApplication.start(ADDRESS, LockedService.class);
    service = context.getBean(LockedService.class);
  }

  @AfterEach
  void stop() {
    context.close();
    other.close();
  }

  private boolean isFree(String id) throws InterruptedException {
    Optional<Lease> lease = other.lock("k:" + id).tryAcquire(Duration.ZERO);
    lease.ifPresent(Lease::close);
    return lease.isPresent();
  }

  @Test
  void lock_isHeldDuringTheCall_andFreeAfterIt() throws Exception {
    assertThat(service.<Boolean>call("a", () -> isFree("a"))).isFalse();
    assertThat(isFree("a")).isTrue();
    assertThatThrownBy(() ->
            service.call(
                "a",
                () -> {
                  throw new IllegalStateException("method failed");
                }))
        .hasMessage("method failed");
    assertThat(isFree("a")).isTrue();
  }

  @Test
  void lease_isAvailableAsParameterAndAsCurrentLease() throws Exception {
    long first = service.token("b", null);
    assertThat(service.token("b", null)).isGreaterThan(first);
    assertThat(service.<String>call("b", () -> Locks.currentLease().orElseThrow().name()))
        .isEqualTo("k:b");
    assertThat(Locks.currentLease()).isEmpty();
  }

  @Test
  void nestedCalls_areReentrant_butCannotUpgradeAReadLock() throws Exception {
    assertThat(service.<String>call("c", () -> service.call("c", () -> "inner")))
        .isEqualTo("inner");
    assertThat(service.<String>call("c", () -> service.read("c", () -> "inner")))
        .isEqualTo("inner");
    assertThatThrownBy(() -> service.read("c", () -> service.call("c", () -> "inner")))
        .isInstanceOf(ReentrantWaitException.class);
    assertThat(isFree("c")).isTrue();
  }

  @Test
  void readers_runConcurrently() throws Exception {
    try (Lease readLease = other.readWriteLock("k:d").readLock().acquire(TIMEOUT)) {
      assertThat(service.<Boolean>read("d", () -> isFree("d"))).isFalse();
      assertThat(readLease.isHeld()).isTrue();
    }
  }

  @Test
  void busyLock_skipsThrowsOrCallsTheFallback() throws Exception {
    try (Lease otherClientsLease = other.lock("k:e").acquire(TIMEOUT)) {
      assertThat(service.skipped("e")).isNull();
      assertThat(service.skippedOptional("e")).isEmpty();
      assertThat(service.withFallback("e")).isEqualTo("e is busy: k:e");
      assertThatThrownBy(() -> service.thrown("e"))
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("Lock 'k:e' was not acquired within 10ms")
          .hasMessageContaining("held by holdfast");
      assertThat(otherClientsLease.isHeld()).isTrue();
    }
    assertThat(service.skipped("e")).isEqualTo("ran");
    assertThat(service.skippedOptional("e")).contains("ran");
    assertThat(service.withFallback("e")).isEqualTo("ran");
  }

  @Test
  void job_isSkippedWhenBusy_andHeldForItsMinimumTime() throws Exception {
    try (Lease otherClientsLease = other.lock("job").acquire(TIMEOUT)) {
      service.job();
      assertThat(otherClientsLease.isHeld()).isTrue();
    }
    long startNanos = System.nanoTime();
    service.job();
    try (Lease afterwards = other.lock("job").acquire(TIMEOUT)) {
      assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
          .isGreaterThanOrEqualTo(Duration.ofMillis(300));
      assertThat(afterwards.isHeld()).isTrue();
    }
  }

  @Test
  void lostLock_interruptsTheMethod_isReported_andClearsTheInterruptFlag() {
    assertThatThrownBy(() -> service.interrupted("f"))
        .isInstanceOf(InterruptedException.class)
        .satisfies(failure ->
            assertThat(failure.getSuppressed()[0]).isInstanceOf(LockLostException.class));
    assertThat(Thread.currentThread().isInterrupted()).isFalse();
  }

  @Test
  void lostLock_withOnLostLog_doesNotThrow() {
    Lease lease = service.outliveLease("l", new CompletableFuture<>(), null);
    assertThat(lease.lossReason()).isPresent();
  }

  @Test
  void minimumHold_countsFromTheAcquisition() throws Exception {
    service.longerThanAtLeast("m");
    assertThat(isFree("m")).isTrue();
  }

  @Test
  void future_holdsTheLockUntilItCompletes() throws Exception {
    CompletableFuture<String> work = new CompletableFuture<>();
    CompletableFuture<String> result = service.future("g", work);
    assertThat(isFree("g")).isFalse();
    work.complete("done");
    assertThat(result.get()).isEqualTo("done");
    assertThat(isFree("g")).isTrue();

    CompletableFuture<String> failing = new CompletableFuture<>();
    CompletableFuture<String> failed = service.future("g", failing);
    failing.completeExceptionally(new IllegalStateException("work failed"));
    assertThatThrownBy(failed::get).hasRootCauseMessage("work failed");
    assertThat(isFree("g")).isTrue();

    CompletableFuture<String> endless = new CompletableFuture<>();
    service.future("g", endless).cancel(true);
    assertThat(endless).isCancelled();
    await().atMost(TIMEOUT).until(() -> isFree("g"));
    assertThatThrownBy(() -> service.call("g", () -> service.future("g", endless)))
        .isInstanceOf(ReentrantWaitException.class);
  }

  @Test
  void publishers_holdTheLockWhileTheyAreSubscribedTo() throws Exception {
    Sinks.One<String> sink = Sinks.one();
    Mono<String> mono = service.mono("h", sink.asMono(), null);
    assertThat(isFree("h")).isTrue();
    AtomicReference<String> emitted = new AtomicReference<>();
    var subscription = mono.subscribe(emitted::set);
    await().atMost(TIMEOUT).until(() -> !isFree("h"));
    assertThatThrownBy(() -> service.mono("h", Mono.just("x"), null).block())
        .isInstanceOf(LockNotAcquiredException.class);
    assertThat(service.flux("h", Flux.just("x")).collectList().block()).isEmpty();
    sink.tryEmitValue("held ").orThrow();
    await().atMost(TIMEOUT).until(() -> "held true".equals(emitted.get()));
    await().atMost(TIMEOUT).until(() -> isFree("h"));
    assertThat(subscription.isDisposed()).isTrue();
    assertThat(service.flux("h", Flux.just("x", "y")).collectList().block())
        .containsExactly("x", "y");

    var endless = service.flux("h", Flux.never()).subscribe();
    await().atMost(TIMEOUT).until(() -> !isFree("h"));
    endless.dispose();
    await().atMost(TIMEOUT).until(() -> isFree("h"));
  }

  @Test
  void shutdown_waitsForCallsInFlight_andRejectsNewOnesOnlyAfterwards() throws Exception {
    CompletableFuture<String> work = new CompletableFuture<>();
    CompletableFuture<String> result = service.future("i", work);
    Thread closing = new Thread(context::close);
    closing.start();
    await().atMost(TIMEOUT).until(() -> closing.getState() == Thread.State.TIMED_WAITING);
    assertThat(service.token("j", null)).isPositive();
    assertThat(isFree("i")).isFalse();
    work.complete("finished");
    assertThat(result.get()).isEqualTo("finished");
    closing.join(TIMEOUT.toMillis());
    assertThat(closing.isAlive()).isFalse();
    assertThat(isFree("i")).isTrue();
    assertThatThrownBy(() -> service.token("j", null)).isInstanceOf(ClientClosedException.class);
  }
}
