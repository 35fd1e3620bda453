package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Invalid arguments are rejected, and huge durations are capped instead of overflowing. */
@ExtendWith(ContractExtension.class)
final class ArgumentsContract {

  private static final Duration NEGATIVE = Duration.ofMillis(-1);
  private static final Duration FOREVER = Duration.ofSeconds(Long.MAX_VALUE);

  private final ContractFixture fixture;
  private final LockClient client;
  private final DistributedLock lock;

  ArgumentsContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.lock = client.lock(fixture.name());
  }

  private static void assertRejected(ThrowingCallable... calls) {
    for (ThrowingCallable call : calls) {
      assertThatThrownBy(call).isInstanceOf(IllegalArgumentException.class);
    }
  }

  @Test
  void negativeWait_asDuration_throwsIllegalArgumentException() {
    assertRejected(
        () -> lock.tryLock(NEGATIVE),
        () -> lock.tryLock(NEGATIVE, Duration.ofSeconds(1)),
        () -> lock.acquire(NEGATIVE),
        () -> lock.tryAcquire(NEGATIVE),
        () -> lock.acquireAsync(NEGATIVE),
        () -> lock.run(NEGATIVE, lease -> {}),
        () -> lock.call(NEGATIVE, lease -> 1));
    assertThat(lock.isLocked()).isFalse();
  }

  @Test
  void leaseTimeNotPositive_throwsIllegalArgumentException() {
    assertRejected(
        () -> lock.tryLock(Duration.ZERO, Duration.ZERO),
        () -> lock.tryLock(Duration.ZERO, NEGATIVE),
        () -> lock.tryLock(0, -2, TimeUnit.SECONDS),
        () -> lock.lock(-2, TimeUnit.SECONDS),
        () -> lock.leaseTime(Duration.ZERO),
        () -> lock.leaseTime(NEGATIVE));
    assertThat(lock.isLocked()).isFalse();
  }

  @Test
  void noteTooLong_throwsIllegalArgumentException() {
    lock.note("n".repeat(256));
    assertRejected(() -> lock.note("n".repeat(257)));
  }

  @Test
  void hugeWaitsAndLeaseTimes_doNotOverflow() throws Exception {
    assertThat(lock.tryLock(FOREVER)).isTrue();
    lock.unlock();
    assertThat(lock.tryLock(Duration.ZERO, FOREVER)).isTrue();
    assertThat(lock.remaining()).isGreaterThan(Duration.ofMillis(500));
    lock.unlock();
    for (TimeUnit unit : TimeUnit.values()) {
      assertThat(lock.tryLock(Long.MAX_VALUE, unit)).isTrue();
      lock.unlock();
      assertThat(lock.tryLock(Long.MAX_VALUE, Long.MAX_VALUE, unit)).isTrue();
      assertThat(lock.isHeldByCurrentThread()).isTrue();
      assertThat(lock.remaining()).isPositive();
      lock.unlock();
      assertThat(lock.tryLock(Long.MIN_VALUE, unit)).isTrue();
      lock.unlock();
    }
    try (Lease lease = lock.acquire(FOREVER)) {
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  void hugeWait_forAHeldLock_waitsForTheRelease() throws Exception {
    Lease held = fixture.client().lock(fixture.name()).acquire();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> waiting = waiter.submit(() -> lock.tryLock(FOREVER));
    fixture.awaitQueue(1);
    held.close();
    assertThat(waiting.get(10, TimeUnit.SECONDS)).isTrue();
    waiter.run(lock::unlock);
  }

  private static void assertNullRejected(String argument, ThrowingCallable... calls) {
    for (ThrowingCallable call : calls) {
      assertThatThrownBy(call).isInstanceOf(NullPointerException.class).hasMessage(argument);
    }
  }

  @Test
  @SuppressWarnings("NullAway")
  void nulls_throwNullPointerException_thatNamesTheArgument() throws Exception {
    assertNullRejected(
        "wait",
        () -> lock.tryLock((Duration) null),
        () -> lock.acquire(null),
        () -> lock.tryAcquire(null),
        () -> lock.acquireAsync(null),
        () -> lock.run(null, lease -> {}),
        () -> LockClient.builder("memory:").defaultWait(null));
    assertNullRejected(
        "leaseTime", () -> lock.tryLock(Duration.ZERO, null), () -> lock.leaseTime(null));
    assertNullRejected("unit", () -> lock.tryLock(1, null), () -> lock.tryLock(1, 1, null));
    assertNullRejected("note", () -> lock.note(null));
    assertNullRejected("action", () -> lock.run(Duration.ZERO, null));
    assertNullRejected("function", () -> lock.call(Duration.ZERO, null));
    assertNullRejected("uri", () -> LockClient.connect(null), () -> LockClient.builder(null));
    assertNullRejected(
        "name",
        () -> client.lock(null),
        () -> client.fairLock(null),
        () -> client.election(null),
        () -> LockClient.builder("memory:").clientName(null));
    assertNullRejected("ttl", () -> LockClient.builder("memory:").sessionTtl(null));
    assertNullRejected("candidate", () -> client.election("n", null));
    assertNullRejected(
        "members",
        () -> client.multiLock((DistributedLock[]) null),
        () -> client.multiLock((List<DistributedLock>) null));
    assertNullRejected("member", () -> client.multiLock(lock, null));
    assertThat(lock.isLocked()).isFalse();
    try (LeaderElection election = client.election("n")) {
      assertNullRejected("wait", () -> election.tryCampaign(null));
      assertNullRejected("interval", () -> election.observe(null, leader -> {}));
      assertNullRejected("listener", () -> election.observe(null));
    }
    try (Lease lease = lock.acquire()) {
      assertNullRejected("listener", () -> lease.onLost(null));
      assertNullRejected("atLeast", () -> lease.requireRemaining(null));
    }
  }

  @Test
  void sessionTtlOutOfRange_throwsIllegalArgumentException_thatNamesTheUnit() {
    String uri = fixture.store().uri();
    for (Duration ttl :
        List.of(Duration.ofMillis(30), Duration.ZERO, NEGATIVE, Duration.ofHours(2))) {
      assertThatThrownBy(() -> LockClient.builder(uri).sessionTtl(ttl))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("500 milliseconds")
          .hasMessageContaining(DurationText.of(ttl));
    }
    assertThatThrownBy(() -> LockClient.connect(uri + (uri.contains("?") ? "&" : "?") + "ttl=30ms"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("500 milliseconds");
  }

  @Test
  void malformedAddress_throwsIllegalArgumentException() {
    assertRejected(
        () -> LockClient.connect(""),
        () -> LockClient.connect("no scheme"),
        () -> LockClient.connect("unheard-of://somewhere"),
        () -> LockClient.builder(fixture.store().uri()).clientName(" "),
        () -> LockClient.builder(fixture.store().uri()).defaultWait(NEGATIVE));
  }

  @Test
  void defaultWait_isHowLongAcquireWaits() throws Exception {
    LockClient noWaitClient = fixture.client(options -> options.defaultWait(Duration.ZERO));
    try (Lease lease = lock.acquire()) {
      assertThat(noWaitClient.lock(fixture.name()).acquireAsync())
          .failsWithin(Duration.ofSeconds(5));
      assertThat(lease.isHeld()).isTrue();
    }
  }

  @Test
  @Tag("single-store")
  void client_reportsItsConfiguration() {
    LockClient namedClient =
        fixture.client(options -> options.clientName("Ledger").sessionTtl(Duration.ofSeconds(7)));
    assertThat(namedClient.name()).isEqualTo("Ledger");
    assertThat(namedClient.sessionTtl()).isEqualTo(Duration.ofSeconds(7));
    assertThat(fixture.store().uri()).startsWith(namedClient.store().substring(0, 4));
    assertThat(namedClient.lock(fixture.name()).name()).isEqualTo(fixture.name());
  }

  @Test
  void toString_showsNameAndStore() {
    LockClient namedClient = fixture.client(options -> options.clientName("Ledger"));
    String store = namedClient.store();
    assertThat(namedClient).hasToString("LockClient[Ledger at " + store + "]");
    assertThat(namedClient.lock("a b")).hasToString("DistributedLock[a b in " + store + "]");
    assertThat(namedClient.lock("x").fair().leaseTime(Duration.ofSeconds(90)).note("private"))
        .hasToString("DistributedLock[x in " + store + ", fair, lease time 90s]");
    namedClient.close();
    assertThat(namedClient).hasToString("LockClient[Ledger at " + store + ", closed]");
  }
}
