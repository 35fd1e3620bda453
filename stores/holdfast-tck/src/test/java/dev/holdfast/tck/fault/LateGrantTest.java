package dev.holdfast.tck.fault;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** The store grants at once, but its answer takes longer than the lease lasts. */
class LateGrantTest {

  private static final Duration LEASE_TIME = Duration.ofSeconds(1);
  private static final Duration LATE = Duration.ofMillis(1_300);
  private static final Duration LONG = Duration.ofSeconds(20);

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "late-grant-" + UUID.randomUUID();
  private final MemorySpaceView space = MemorySpaceView.open(name, time);
  private final BadNetwork network = BadNetwork.before("memory://" + name, Faults.onlyOrdered());
  private final LockClient client =
      LockClient.builder(network.uri())
          .sessionTtl(Duration.ofSeconds(30))
          .time(time, time)
          .shutdownHook(false)
          .callbackExecutor(time)
          .lazyConnect(true)
          .connect();
  private final DistributedLock lock = client.lock("k").leaseTime(LEASE_TIME);

  /** What is asked for. */
  enum Way {
    LOCK,
    FAIR,
    READ,
    PERMITS,
    SEVERAL
  }

  private CompletableFuture<?> acquire(Way way, Duration wait) {
    return switch (way) {
      case LOCK -> lock.acquireAsync(wait);
      case FAIR -> lock.fair().acquireAsync(wait);
      case READ -> client.readWriteLock("k").readLock().leaseTime(LEASE_TIME).acquireAsync(wait);
      case PERMITS -> client.semaphore("s").leaseTime(LEASE_TIME).acquireAsync(1, wait);
      case SEVERAL ->
          client.multiLock(lock, client.lock("l")).leaseTime(LEASE_TIME).acquireAsync(wait);
    };
  }

  @BeforeEach
  void openSession() {
    CompletableFuture<Boolean> set = CompletableFuture.supplyAsync(this::setPermits);
    await().until(() -> time.runUntil(set::isDone, Duration.ZERO));
    assertThat(set.join()).isTrue();
  }

  private boolean setPermits() {
    return client.semaphore("s").trySetPermits(1);
  }

  @AfterEach
  void end() {
    assertThat(network.store().complaints()).isEmpty();
    network.close();
    space.close();
  }

  private void answerLate(int times) {
    for (int i = 0; i < times; i++) {
      network.faults().next(Call.REQUEST, Fate.answeredLate(LATE));
      network.faults().next(Call.TOGETHER, Fate.answeredLate(LATE));
    }
  }

  private void assertNotAcquired(CompletableFuture<?> asked) {
    assertThat(time.runUntil(asked::isDone, LONG)).isTrue();
    assertThat(asked)
        .failsWithin(Duration.ZERO)
        .withThrowableThat()
        .withCauseInstanceOf(LockNotAcquiredException.class);
    time.advance(LATE);
    assertThat(network.store().isQuiet()).isTrue();
    assertThat(client.status().held()).isEmpty();
  }

  @ParameterizedTest
  @EnumSource
  void withoutAWait_isNotAcquired(Way way) {
    answerLate(1);
    assertNotAcquired(acquire(way, Duration.ZERO));
  }

  /** Several locks that are waited for are bounded when all are held, and so never late. */
  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "SEVERAL")
  void waitThatIsOverMeanwhile_isNotAcquired(Way way) {
    answerLate(1);
    assertNotAcquired(acquire(way, LEASE_TIME));
  }

  @Test
  void tryLock_returnsFalse() throws Exception {
    answerLate(1);
    FutureTask<Boolean> trying = new FutureTask<>(() -> lock.tryLock(Duration.ZERO, LEASE_TIME));
    Thread caller = new Thread(trying);
    caller.start();
    await().until(() -> caller.getState() == Thread.State.TIMED_WAITING);
    time.advance(LATE);
    assertThat(trying.get()).isFalse();
  }

  @ParameterizedTest
  @EnumSource
  void withTimeLeft_isAskedForAnew_andHeldThoughTheStoreStaysSlow(Way way) {
    answerLate(100);
    CompletableFuture<?> asked = acquire(way, LONG);
    assertThat(time.runUntil(asked::isDone, LATE.multipliedBy(2))).isTrue();
    assertThat(client.status().held())
        .isNotEmpty()
        .allMatch(held -> held.remaining().compareTo(LEASE_TIME.dividedBy(2)) > 0);
    time.advance(LEASE_TIME);
    assertThat(client.status().held()).isEmpty();
  }

  @Test
  void neighbourWithTimeLeft_getsWhatTheImpatientOneDidNot() {
    answerLate(1);
    CompletableFuture<Lease> impatient = lock.acquireAsync(LEASE_TIME);
    CompletableFuture<Lease> patient = lock.acquireAsync(LONG);
    assertThat(time.runUntil(patient::isDone, LATE)).isTrue();
    assertThat(patient.join().isHeld()).isTrue();
    assertNotAcquired(impatient);
  }
}
