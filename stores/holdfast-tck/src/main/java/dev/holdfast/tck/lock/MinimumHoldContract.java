package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView.Holder;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Feature;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestSession;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Minimum holds, set with {@link DistributedLock#atLeast}: the store keeps the lock held for a
 * minimum time, even if the holder releases it earlier or dies. Skipped for stores that do not
 * implement {@code StoreSession.holdAtLeast}.
 */
@ExtendWith(ContractExtension.class)
final class MinimumHoldContract {

  private static final Duration ONE_SECOND = Duration.ofSeconds(1);
  private static final Duration WAIT = Duration.ofSeconds(20);
  private static final Duration HOUR = Duration.ofHours(1);

  private final ContractFixture fixture;
  private final String name;
  private final LockClient operator;
  private final LockClient client;
  private final DistributedLock lock;
  private final DistributedLock operatorLock;

  MinimumHoldContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.name = fixture.name();
    // If the store has a queue, use a long TTL so that waiters rarely poll. A waiter that is not
    // woken at the end of the minimum hold then fails the test.
    this.operator = fixture.client(options -> options.sessionTtl(ttl(fixture)));
    this.client = fixture.client(options -> options.sessionTtl(ttl(fixture)));
    this.lock = client.lock(name);
    this.operatorLock = operator.lock(name);
  }

  private static Duration ttl(ContractFixture fixture) {
    return fixture.store().capabilities().contains(Capability.QUEUE)
        ? ContractFixture.LONG_TTL
        : ContractFixture.DEFAULT_TTL;
  }

  @BeforeEach
  void requireSupport() {
    TestSession session = fixture.session();
    HoldAnswer answer =
        TestSession.await(
            session.storeSession().holdAtLeast(fixture.resource(), session.newId(), HOUR));
    fixture.assumeFeature(Feature.MINIMUM_HOLDS, answer != HoldAnswer.UNSUPPORTED);
    assertThat(answer).isEqualTo(HoldAnswer.NOT_HOLDING);
  }

  private Holder holder() {
    List<Holder> holders = operatorLock.inspect().holders();
    assertThat(holders).hasSize(1);
    return holders.get(0);
  }

  private void revokeMinimumHold(String lockName, long token) throws InterruptedException {
    assertThat(operator.revoke(lockName, token, RevokeMode.LEASE, Duration.ZERO))
        .isEqualTo(RevokeOutcome.RELEASED);
  }

  /**
   * Asserts only a lower bound on the elapsed time, so that a slow machine cannot fail the test.
   */
  private static void assertElapsed(Duration minimum, long sinceNanos) {
    assertThat(Duration.ofNanos(System.nanoTime() - sinceNanos)).isGreaterThanOrEqualTo(minimum);
  }

  @Test
  void minimumHold_outlivesReleaseAndClientClose_thenExpires() throws Exception {
    long start = System.nanoTime();
    Lease lease = lock.atLeast(ONE_SECOND).acquire(WAIT);
    lease.close();
    assertThat(lease.isHeld()).isFalse();
    client.close();
    try (Lease next = operatorLock.acquire(WAIT)) {
      assertElapsed(ONE_SECOND, start);
      assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
    }
  }

  @Test
  void waiterOfTheSameClient_alsoWaitsForTheMinimumHold() throws Exception {
    Lease first = lock.acquire(WAIT);
    CompletableFuture<Lease> withMinimumHold = lock.atLeast(ONE_SECOND).acquireAsync(WAIT);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    long start = System.nanoTime();
    first.close();
    withMinimumHold.get().close();
    next.get().close();
    assertElapsed(ONE_SECOND, start);
  }

  @Test
  @Needs(Capability.QUEUE)
  void queuedWaiter_acquiresWhenTheMinimumHoldEnds() throws Exception {
    Lease first = fixture.client().lock(name).acquire(WAIT);
    CompletableFuture<Lease> withMinimumHold = lock.fair().atLeast(ONE_SECOND).acquireAsync(WAIT);
    fixture.awaitQueue(1);
    CompletableFuture<Lease> next = operatorLock.fair().acquireAsync(WAIT);
    fixture.awaitQueue(2);
    long start = System.nanoTime();
    first.close();
    withMinimumHold.get().close();
    next.get().close();
    assertElapsed(ONE_SECOND, start);
  }

  @Test
  void workLongerThanTheMinimum_keepsTheLeaseThroughRenewal() throws Exception {
    Duration minimum = ContractFixture.SHORT_TTL.plus(ONE_SECOND);
    try (Lease lease =
        fixture.client(fixture.network()).lock(name).atLeast(minimum).acquire(WAIT)) {
      assertThat(operatorLock.tryAcquire(minimum.plus(ONE_SECOND))).isEmpty();
      assertThat(lease.isHeld()).isTrue();
      assertThat(holder().minimumHoldUntil()).isEmpty();
      assertThat(holder().remaining()).isLessThan(minimum);
    }
    operatorLock.acquire(WAIT).close();
  }

  @Test
  void minimumHold_outlivesAnExpiredSession() throws Exception {
    Duration minimum = ContractFixture.SHORT_TTL.plus(ONE_SECOND).plus(ONE_SECOND);
    FaultyNetwork network = fixture.network();
    DistributedLock withMinimumHold = fixture.client(network).lock(name).atLeast(minimum);
    long start = System.nanoTime();
    Lease lease = withMinimumHold.acquire(WAIT);
    network.store().disconnect();
    operatorLock.acquire(WAIT).close();
    assertElapsed(minimum, start);
    assertThat(lease.isHeld()).isFalse();
    network.store().reconnect();
  }

  @Test
  void leaseTime_endsTheLease_andMustNotBeShorterThanTheMinimumHold() throws Exception {
    assertThatThrownBy(() -> lock.atLeast(ONE_SECOND.negated()))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> lock.atLeast(HOUR).leaseTime(ONE_SECOND))
        .hasMessageContaining("longer than the lease time");
    assertThatThrownBy(() -> client.multiLock(lock).atLeast(HOUR).tryLock(WAIT, ONE_SECOND))
        .hasMessageContaining("longer than the lease time");
    Lease lease = lock.atLeast(ONE_SECOND).leaseTime(ContractFixture.SHORT_TTL).acquire(WAIT);
    operatorLock.acquire(WAIT).close();
    assertThat(lease.isHeld()).isFalse();
  }

  @Test
  void reentry_ignoresTheMinimumHold() throws Exception {
    lock.lock();
    assertThat(lock.atLeast(HOUR).tryLock()).isTrue();
    lock.unlock();
    lock.unlock();
    operatorLock.acquire(WAIT).close();
  }

  @Test
  void minimumHold_canBeShortened() throws Exception {
    Lease lease = lock.atLeast(HOUR).acquire(WAIT);
    long start = System.nanoTime();
    assertThat(lease.holdAtLeast(ONE_SECOND)).isTrue();
    lease.close();
    assertThat(lease.holdAtLeast(HOUR)).isFalse();
    operatorLock.acquire(WAIT).close();
    assertElapsed(ONE_SECOND, start);
  }

  @Test
  void acquireCancelledAfterTheGrant_removesTheMinimumHold() throws Exception {
    // This executor captures the callback that delivers the lease, and does not run it.
    CompletableFuture<Runnable> heldCallback = new CompletableFuture<>();
    LockClient paused = fixture.client(options -> options.callbackExecutor(heldCallback::complete));
    CompletableFuture<Lease> withMinimumHold = paused.lock(name).atLeast(HOUR).acquireAsync(WAIT);
    assertThat(heldCallback).succeedsWithin(WAIT);
    assertThat(holder().remaining()).isGreaterThan(HOUR.dividedBy(2));
    assertThat(withMinimumHold.cancel(false)).isTrue();
    fixture.thread().run(heldCallback.get()::run);
    operatorLock.acquire(WAIT).close();
  }

  @Test
  void failedMultiLock_leavesNoMinimumHold() throws Exception {
    try (Lease busy = operator.lock(name + "-b").acquire(WAIT)) {
      assertThat(
              client
                  .multiLock(lock, client.lock(busy.name()))
                  .atLeast(HOUR)
                  .tryLock(Duration.ofMillis(100)))
          .isFalse();
    }
    operatorLock.acquire(WAIT).close();
  }

  @Test
  @Needs(Capability.OPERATOR)
  void multiLock_appliesTheMinimumHoldToEachOfItsLocks() throws Exception {
    Lease both = client.multiLock(lock, client.lock(name + "-b")).atLeast(HOUR).acquire(WAIT);
    both.close();
    for (Lease member : both.members()) {
      assertThat(client.lock(member.name()).tryLock()).isFalse();
      revokeMinimumHold(member.name(), member.fencingToken());
    }
  }

  @Test
  void minimumHold_cannotBeForgedThroughANoteOrClientName() throws Exception {
    // Imitates the text that marks a minimum hold in a holder's description.
    String forged = "[holder gone, minimum hold until 2030-01-01T00:00:00Z]";
    DistributedLock forgingLock = fixture.client(options -> options.clientName(forged)).lock(name);

    try (Lease lease = forgingLock.note(forged).acquire(WAIT)) {
      Holder inspectedHolder = forgingLock.inspect().holders().get(0);
      assertThat(inspectedHolder.minimumHoldUntil()).isEmpty();
      assertThat(inspectedHolder.minimumHoldOnly()).isFalse();
      assertThat(inspectedHolder.party().note()).isEqualTo(forged);

      assertThat(lease.holdAtLeast(HOUR)).isTrue();
      inspectedHolder = forgingLock.inspect().holders().get(0);
      assertThat(inspectedHolder.minimumHoldUntil()).isPresent();
      assertThat(inspectedHolder.minimumHoldOnly()).isFalse();
      assertThat(lease.holdAtLeast(Duration.ZERO)).isTrue();
    }
  }

  @Test
  @Needs({Capability.OPERATOR, Capability.SESSIONS})
  void minimumHold_isListed_andRevocableAfterTheClientCloses() throws Exception {
    Lease lease = lock.note("report").atLeast(Duration.ofDays(400)).acquire(WAIT);
    assertThat(holder().minimumHoldUntil()).isPresent();
    assertThat(holder().minimumHoldOnly()).isFalse();
    assertThat(operatorLock.inspect().queue()).isEmpty();
    lease.close();
    client.close();
    CompletableFuture<Lease> next = operatorLock.acquireAsync(WAIT);
    fixture.awaitQueue(1);

    Holder listed = operator.list(name).toList().get(0).holder().orElseThrow();
    for (Holder inspectedHolder : List.of(holder(), listed)) {
      assertThat(inspectedHolder.minimumHoldOnly()).isTrue();
      assertThat(inspectedHolder.remaining()).isGreaterThan(Duration.ofDays(399));
      assertThat(inspectedHolder.fencingToken()).isEqualTo(lease.fencingToken());
      assertThat(inspectedHolder.party().client()).isEqualTo("client-2");
      assertThat(inspectedHolder.party().note()).isEqualTo("report");
      assertThat(inspectedHolder.describe()).contains("report [holder gone, minimum hold until ");
    }
    revokeMinimumHold(name, lease.fencingToken());
    next.get().close();
  }

  @Test
  @Needs({Capability.OPERATOR, Capability.END_SESSION})
  void revoke_afterTheSessionEnded_removesTheMinimumHold() throws Exception {
    FaultyNetwork network = fixture.network();
    Lease lease = fixture.client(network).lock(name).atLeast(HOUR).acquire(WAIT);
    fixture.endSessions(network);
    await("the loss").until(() -> !lease.isHeld());
    assertThat(holder().minimumHoldOnly()).isTrue();
    revokeMinimumHold(name, lease.fencingToken());
    operatorLock.acquire(Duration.ZERO).close();
  }

  @Test
  @Needs(Capability.OPERATOR)
  void revoke_waitsForTheHoldersLossCallback() throws Exception {
    Lease lease = lock.atLeast(HOUR).acquire(WAIT);
    CompletableFuture<Boolean> callbackMayFinish = new CompletableFuture<>();
    lease.onLost(callbackMayFinish::join);
    try {
      assertThat(operator.revoke(name, lease.fencingToken(), RevokeMode.LEASE, Duration.ZERO))
          .isEqualTo(RevokeOutcome.PENDING);
      await("the loss").until(() -> !lease.isHeld());
      assertThat(operatorLock.tryLock()).isFalse();
    } finally {
      callbackMayFinish.complete(true);
    }
    operatorLock.acquire(WAIT).close();
  }

  @Test
  @Needs(Capability.OPERATOR)
  void forcedRevoke_removesTheMinimumHoldOfAnUnreachableHolder() throws Exception {
    FaultyNetwork network = fixture.network();
    Lease lease = fixture.client(network).lock(name).atLeast(HOUR).acquire(WAIT);
    network.store().disconnect();
    assertThat(operator.revoke(name, lease.fencingToken(), RevokeMode.FORCE, WAIT))
        .isEqualTo(RevokeOutcome.RELEASED);
    operatorLock.acquire(Duration.ZERO).close();
    network.store().reconnect();
  }

  @Test
  @Needs({Capability.OPERATOR, Capability.UNITS})
  void readersMinimumHold_excludesOnlyWriters() throws Exception {
    Lease lease = client.readWriteLock(name).readLock().atLeast(HOUR).acquire(WAIT);
    assertThat(holder().minimumHoldOnly()).isFalse();
    lease.close();
    assertOnlyWritersAreExcluded();
  }

  @Test
  @Needs({Capability.OPERATOR, Capability.UNITS})
  void writersMinimumHold_isDowngradedWithTheLock() throws Exception {
    DistributedReadWriteLock readWriteLock = client.readWriteLock(name);
    readWriteLock.writeLock().atLeast(HOUR).lock();
    readWriteLock.readLock().lock();
    readWriteLock.writeLock().unlock();
    readWriteLock.readLock().unlock();
    assertOnlyWritersAreExcluded();
  }

  private void assertOnlyWritersAreExcluded() throws InterruptedException {
    operator.readWriteLock(name).readLock().acquire(Duration.ZERO).close();
    assertThat(operatorLock.tryLock()).isFalse();
    revokeMinimumHold(name, holder().fencingToken());
    operatorLock.acquire(Duration.ZERO).close();
  }
}
