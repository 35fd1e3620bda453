package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Multi-locks whose members belong to different clients and stores. A multi-lock acquires several
 * locks, its members, as one.
 */
@ExtendWith(ContractExtension.class)
final class CrossClientMultiLockContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);
  private static final Duration SHORT_WAIT = Duration.ofMillis(400);

  private final ContractFixture fixture;
  private final LockClient firstClient;
  private final LockClient secondClient;
  private final DistributedLock first;
  private final DistributedLock second;
  private final DistributedLock multiLock;

  CrossClientMultiLockContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.firstClient = fixture.client();
    this.secondClient = fixture.client("memory://" + fixture.name(), options -> options);
    this.first = firstClient.lock(fixture.name() + "-first");
    this.second = secondClient.lock("second");
    this.multiLock = firstClient.multiLock(first, second);
  }

  @Test
  void freeMembers_areAcquiredImmediately() {
    assertThat(multiLock.tryLock()).isTrue();
    assertThat(first.isHeldByCurrentThread()).isTrue();
    assertThat(second.isHeldByCurrentThread()).isTrue();
    multiLock.unlock();
    assertThat(first.isLocked()).isFalse();
    assertThat(second.isLocked()).isFalse();
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void busyMember_leavesTheOthersFree_inEitherOrder() throws Exception {
    TestThread holder = fixture.thread();
    for (DistributedLock busy : List.of(first, second)) {
      DistributedLock free = busy == first ? second : first;
      holder.run(busy::lock);
      assertThat(multiLock.tryLock()).isFalse();
      assertThat(multiLock.tryLock(SHORT_WAIT)).isFalse();
      assertThat(free.tryLock(LONG_WAIT)).isTrue();
      free.unlock();
      CompletableFuture<Lease> waiting = fixture.track(multiLock.acquireAsync(LONG_WAIT));
      holder.run(busy::unlock);
      waiting.get(5, TimeUnit.SECONDS).close();
    }
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void whileWaitingForOneMember_theOthersAreHeldOnlyBriefly() throws Exception {
    TestThread holder = fixture.thread();
    for (DistributedLock busy : List.of(first, second)) {
      DistributedLock free = busy == first ? second : first;
      holder.run(busy::lock);
      CompletableFuture<Lease> waiting = fixture.track(multiLock.acquireAsync(LONG_WAIT));
      assertThat(free.tryLock(LONG_WAIT)).isTrue();
      holder.run(busy::unlock);
      assertThat(waiting).isNotDone();
      free.unlock();
      waiting.get(5, TimeUnit.SECONDS).close();
    }
  }

  @Test
  void oppositeOrders_doNotDeadlock() throws Exception {
    List<CompletableFuture<Boolean>> results = new ArrayList<>();
    AtomicInteger holders = new AtomicInteger();
    for (int i = 0; i < 4; i++) {
      DistributedLock locks = i % 2 == 0 ? multiLock : secondClient.multiLock(second, first);
      Random random = new Random(i);
      results.add(
          fixture
              .thread()
              .start(() -> {
                for (int round = 0; round < 20; round++) {
                  locks.lock();
                  assertThat(holders.incrementAndGet()).isEqualTo(1);
                  holders.decrementAndGet();
                  locks.unlock();
                  lockOneMember(random.nextBoolean());
                }
              }));
    }
    for (CompletableFuture<Boolean> result : results) {
      assertThat(result.get(60, TimeUnit.SECONDS)).isTrue();
    }
  }

  /** Briefly locks a single member, so that the two members are contended at different times. */
  private void lockOneMember(boolean useFirst) {
    DistributedLock lock = useFirst ? first : second;
    lock.lock();
    lock.unlock();
  }

  @Test
  void closedClient_endsTheWait() throws Exception {
    TestThread holder = fixture.thread();
    holder.run(first::lock);
    CompletableFuture<Lease> waiting = fixture.track(multiLock.acquireAsync(LONG_WAIT));
    secondClient.close();
    holder.run(first::unlock);
    assertThatThrownBy(() -> waiting.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(ClientClosedException.class);
    assertThat(first.tryLock(LONG_WAIT)).isTrue();
    first.unlock();
  }

  @Test
  void sameNameInTwoStores_countsAsTwoMembers_andTokenLookupByNameFails() throws Exception {
    DistributedLock innerMultiLock =
        firstClient.multiLock(
            firstClient.lock("same" + fixture.name()), secondClient.lock("other"));
    DistributedLock sameNameTwice =
        firstClient.multiLock(innerMultiLock, secondClient.lock("same" + fixture.name()));
    try (Lease lease = sameNameTwice.acquire(LONG_WAIT)) {
      assertThat(lease.members()).hasSize(3);
      assertThatThrownBy(() -> lease.fencingToken("same" + fixture.name()))
          .isInstanceOf(IllegalArgumentException.class)
          .hasMessageContaining("several clients");
      assertThat(lease.fencingToken("other")).isPositive();
    }
  }
}
