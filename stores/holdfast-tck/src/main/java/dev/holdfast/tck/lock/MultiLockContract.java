package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientClosedException;
import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.CallType;
import dev.holdfast.tck.fault.DeliveryFault;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * A multi-lock owned by a thread. A multi-lock combines several locks, its members, and the thread
 * acquires either all of them or none.
 */
@ExtendWith(ContractExtension.class)
final class MultiLockContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);
  private static final Duration SHORT_WAIT = Duration.ofMillis(150);

  private final ContractFixture fixture;
  private final LockClient client;
  private final LockClient otherClient;
  private final DistributedLock multiLockAbc;

  MultiLockContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.otherClient = fixture.client();
    this.multiLockAbc =
        client.multiLock(memberLock(client, "c"), memberLock(client, "a"), memberLock(client, "b"));
  }

  private DistributedLock memberLock(LockClient lockClient, String suffix) {
    return lockClient.lock(fixture.name() + "-" + suffix);
  }

  private void awaitQueue(String suffix, int count) {
    fixture.awaitQueue(memberLock(otherClient, suffix), count);
  }

  private void assertFree(String... suffixes) throws Exception {
    for (String suffix : suffixes) {
      // Allow a wait, because the multi-lock may release its members in the background.
      assertThat(memberLock(otherClient, suffix).tryLock(LONG_WAIT)).as(suffix).isTrue();
      memberLock(otherClient, suffix).unlock();
    }
  }

  @Test
  void freeMembers_areAcquiredAndReleasedTogether() {
    assertThat(multiLockAbc.tryLock()).isTrue();
    assertThat(multiLockAbc.isHeldByCurrentThread()).isTrue();
    assertThat(multiLockAbc.getHoldCount()).isEqualTo(1);
    assertThat(multiLockAbc.isLocked()).isTrue();
    assertThat(multiLockAbc.remaining()).isPositive();
    for (String suffix : List.of("a", "b", "c")) {
      assertThat(memberLock(client, suffix).isHeldByCurrentThread()).as(suffix).isTrue();
      assertThat(memberLock(otherClient, suffix).tryLock()).as(suffix).isFalse();
    }
    multiLockAbc.unlock();
    for (String suffix : List.of("a", "b", "c")) {
      assertThat(memberLock(otherClient, suffix).tryLock()).as(suffix).isTrue();
      memberLock(otherClient, suffix).unlock();
    }
    assertThat(multiLockAbc.isLocked()).isFalse();
    assertThat(multiLockAbc.remaining()).isZero();
  }

  @Test
  void busyMember_leavesTheOthersFree() throws Exception {
    memberLock(otherClient, "b").lock();
    assertThat(multiLockAbc.tryLock()).isFalse();
    assertThat(multiLockAbc.tryLock(SHORT_WAIT)).isFalse();
    assertThat(multiLockAbc.isHeldByCurrentThread()).isFalse();
    assertThat(multiLockAbc.isLocked()).isTrue();
    assertFree("a", "c");
    memberLock(otherClient, "b").unlock();
    assertThat(multiLockAbc.tryLock(LONG_WAIT)).isTrue();
    multiLockAbc.unlock();
  }

  @Test
  @Needs(Capability.QUEUE)
  void waiter_queuesForTheFirstBusyMember_whileHoldingEarlierMembers() throws Exception {
    memberLock(otherClient, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> multiLockAbc.tryLock(LONG_WAIT));
    awaitQueue("b", 1);
    // party() describes the holder: its client, thread and note.
    assertThat(memberLock(otherClient, "a").inspect().holders())
        .singleElement()
        .satisfies(holder ->
            assertThat(holder.party().note())
                .contains("together with", fixture.name() + "-b", fixture.name() + "-c"));
    assertThat(memberLock(otherClient, "c").isLocked()).isFalse();
    assertThat(acquired).isNotDone();
    memberLock(otherClient, "b").unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    assertThat(memberLock(otherClient, "c").isLocked()).isTrue();
    waiter.run(multiLockAbc::unlock);
  }

  @Test
  void interrupt_whileWaiting_leavesNothing() throws Exception {
    memberLock(otherClient, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.start(multiLockAbc::lockInterruptibly);
    awaitQueue("b", 1);
    waiter.awaitBlocked();
    waiter.interrupt();
    assertThatThrownBy(() -> acquired.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    awaitQueue("b", 0);
    assertFree("a", "c");
    memberLock(otherClient, "b").unlock();
  }

  @Test
  void interruptDuringLock_doesNotAbortTheWait_andPreservesInterruptStatus() throws Exception {
    memberLock(otherClient, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired =
        waiter.submit(() -> {
          multiLockAbc.lock();
          return Thread.interrupted();
        });
    awaitQueue("b", 1);
    waiter.awaitBlocked();
    waiter.interrupt();
    memberLock(otherClient, "b").unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    waiter.run(multiLockAbc::unlock);
  }

  @Test
  void alreadyOwnedMember_isReentered() throws Exception {
    DistributedLock b = memberLock(client, "b");
    b.lock();
    assertThat(multiLockAbc.tryLock()).isTrue();
    multiLockAbc.lock();
    assertThat(b.getHoldCount()).isEqualTo(3);
    assertThat(multiLockAbc.getHoldCount()).isEqualTo(2);
    multiLockAbc.unlock();
    multiLockAbc.unlock();
    assertThat(b.getHoldCount()).isEqualTo(1);
    assertThat(multiLockAbc.isHeldByCurrentThread()).isFalse();
    memberLock(otherClient, "c").lock();
    assertThat(multiLockAbc.tryLock()).isFalse();
    assertThat(multiLockAbc.tryLock(SHORT_WAIT)).isFalse();
    assertThatThrownBy(multiLockAbc::unlock).isInstanceOf(NotHeldException.class);
    assertThat(b.isHeldByCurrentThread()).isTrue();
    assertThat(b.getHoldCount()).isEqualTo(1);
    memberLock(otherClient, "c").unlock();
    b.unlock();
    assertFree("a", "b", "c");
  }

  @Test
  void unlock_withoutOwningAllMembers_throwsNotHeldException_andReleasesNothing() throws Exception {
    assertThatThrownBy(multiLockAbc::unlock).isInstanceOf(NotHeldException.class);
    DistributedLock a = memberLock(client, "a");
    a.lock();
    assertThatThrownBy(multiLockAbc::unlock)
        .isInstanceOf(NotHeldException.class)
        .hasMessageContaining(fixture.name() + "-b");
    assertThat(a.isHeldByCurrentThread()).isTrue();
    a.unlock();
    multiLockAbc.lock();
    TestThread otherThread = fixture.thread();
    assertThatThrownBy(() -> otherThread.run(multiLockAbc::unlock))
        .isInstanceOf(NotHeldException.class);
    assertThat(multiLockAbc.isHeldByCurrentThread()).isTrue();
    multiLockAbc.unlock();
  }

  @Test
  void leaseTime_endsAllMembers_countedFromWhenAllAreHeld() throws Exception {
    Duration leaseTime = Duration.ofMillis(800);
    memberLock(otherClient, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired =
        waiter.submit(() -> multiLockAbc.tryLock(LONG_WAIT, leaseTime));
    awaitQueue("b", 1);
    long startNanos = System.nanoTime();
    await("the lease time to pass while it waits")
        .until(() -> System.nanoTime() - startNanos > leaseTime.toNanos());
    long releasedNanos = System.nanoTime();
    memberLock(otherClient, "b").unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    assertFree("a", "b", "c");
    // The client may end the leases up to one percent early, to allow for clock drift.
    assertThat(Duration.ofNanos(System.nanoTime() - releasedNanos))
        .isGreaterThan(leaseTime.minusMillis(50));
    assertThatThrownBy(() -> waiter.run(multiLockAbc::unlock))
        .isInstanceOf(LockLostException.class);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostMembers_failLockAndUnlock_andUnlockDecrementsAllHoldCounts() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network);
    DistributedLock multiLockAb =
        client.multiLock(memberLock(client, "a"), memberLock(client, "b"));
    multiLockAb.lock();
    fixture.endSessions(network);
    await("the loss").until(() -> client.status().held().isEmpty());
    assertThatThrownBy(multiLockAb::lock).isInstanceOf(LockLostException.class);
    assertThat(multiLockAb.getHoldCount()).isEqualTo(1);
    assertThatThrownBy(multiLockAb::unlock)
        .isInstanceOf(LockLostException.class)
        .satisfies(failure -> assertThat(failure.getSuppressed()).hasSize(1));
    assertThatThrownBy(multiLockAb::unlock).isInstanceOf(NotHeldException.class);
    assertThat(multiLockAb.tryLock()).isTrue();
    multiLockAb.unlock();
  }

  @Test
  void closedClient_failsTheWait_withClientClosedException() throws Exception {
    memberLock(otherClient, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> multiLockAbc.tryLock(LONG_WAIT));
    awaitQueue("b", 1);
    client.close();
    assertThatThrownBy(() -> acquired.get(5, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(ClientClosedException.class);
    assertThatThrownBy(multiLockAbc::lock).isInstanceOf(ClientClosedException.class);
    assertFree("a", "c");
    memberLock(otherClient, "b").unlock();
  }

  @Test
  @Needs(Capability.TOGETHER)
  void freeMembers_areAcquiredInOneCall_andALostResponseLeavesNothing() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient faultyClient = fixture.client(network);
    String[] suffixes = suffixesInOneShard(network.store());
    DistributedLock locks =
        faultyClient.multiLock(
            memberLock(faultyClient, suffixes[0]),
            memberLock(faultyClient, suffixes[1]),
            memberLock(faultyClient, suffixes[2]));
    locks.lock();
    locks.unlock();
    assertThat(network.faults().count(CallType.REQUEST_TOGETHER)).isEqualTo(1);
    assertThat(network.faults().count(CallType.REQUEST)).isZero();
    assertThat(network.faults().count(CallType.RELEASE)).isEqualTo(3);
    network.faults().injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.RESPONSE_LOST);
    assertThatThrownBy(locks::tryLock).isInstanceOf(StoreUnavailableException.class);
    assertFree(suffixes);
    network.faults().injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.RESPONSE_LOST);
    assertThat(locks.tryLock(LONG_WAIT)).isTrue();
    locks.unlock();
    network.faults().injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.REQUEST_LOST);
    assertThat(locks.tryLock(LONG_WAIT)).isTrue();
    locks.unlock();
    assertThat(network.store().violations()).isEmpty();
  }

  @Test
  void moreMembersThanOneCallTakes_areAcquiredTogetherOrNotAtAll() throws Exception {
    List<String> suffixes = IntStream.range(100, 230).mapToObj(Integer::toString).toList();
    DistributedLock many =
        client.multiLock(suffixes.stream().map(it -> memberLock(client, it)).toList());
    DistributedLock same =
        otherClient.multiLock(suffixes.stream().map(it -> memberLock(otherClient, it)).toList());
    memberLock(otherClient, "229").lock();
    assertThat(many.tryLock()).isFalse();
    assertThat(same.tryLock(LONG_WAIT)).isTrue();
    assertThat(many.tryLock()).isFalse();
    same.unlock();
    memberLock(otherClient, "229").unlock();
  }

  private String[] suffixesInOneShard(LockStore store) {
    int shard = shardOf(store, "0");
    return IntStream.iterate(0, i -> i + 1)
        .mapToObj(Integer::toString)
        .filter(suffix -> shardOf(store, suffix) == shard)
        .limit(3)
        .toArray(String[]::new);
  }

  private int shardOf(LockStore store, String suffix) {
    return store.shardOf(new ResourceId(ResourceKind.LOCK, fixture.name() + "-" + suffix));
  }

  @Test
  void members_areDeduplicated_andSortedByName() throws Exception {
    DistributedLock withDuplicates =
        client.multiLock(
            memberLock(client, "b"),
            multiLockAbc,
            memberLock(client, "a").fair(),
            client.multiLock(multiLockAbc));
    assertThat(withDuplicates.name()).isEqualTo(multiLockAbc.name());
    assertThat(multiLockAbc.name())
        .containsSubsequence(fixture.name() + "-a", fixture.name() + "-b", fixture.name() + "-c");
    withDuplicates.lock();
    assertThat(memberLock(client, "b").getHoldCount()).isEqualTo(1);
    withDuplicates.unlock();
    assertFree("a", "b", "c");
  }

  @Test
  @Needs(Capability.QUEUE)
  void options_applyToAllMembers() throws Exception {
    DistributedLock configured = multiLockAbc.fair().note("moving").leaseTime(LONG_WAIT);
    assertThat(configured.tryLock()).isTrue();
    for (String suffix : List.of("a", "b", "c")) {
      assertThat(memberLock(otherClient, suffix).inspect().holders())
          .singleElement()
          .satisfies(holder -> assertThat(holder.party().note()).isEqualTo("moving"));
    }
    configured.unlock();
  }

  @Test
  void invalidArgumentsAndUnsupportedOperations_throw() {
    assertThatThrownBy(() -> client.multiLock()).isInstanceOf(IllegalArgumentException.class);
    List<DistributedLock> many =
        IntStream.range(0, 1025).mapToObj(i -> memberLock(client, "many" + i)).toList();
    assertThatThrownBy(() -> client.multiLock(many))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("1 to 1024 members; these are 1025");
    assertThatThrownBy(multiLockAbc::newCondition)
        .isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(multiLockAbc::inspect).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> multiLockAbc.tryLock(Duration.ofNanos(-1)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> multiLockAbc.leaseTime(Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @Needs(Capability.FORGET)
  void unlock_withALostMember_namesIt_andReleasesTheOthers() throws Exception {
    String lost = memberLock(client, "b").name();
    assertThat(multiLockAbc.tryLock(Duration.ZERO, LONG_WAIT)).isTrue();
    fixture.store().forget(new ResourceId(ResourceKind.LOCK, lost));

    assertThatThrownBy(multiLockAbc::unlock)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining(lost);

    for (String suffix : List.of("a", "b", "c")) {
      memberLock(otherClient, suffix).acquire(Duration.ZERO).close();
    }
  }
}
