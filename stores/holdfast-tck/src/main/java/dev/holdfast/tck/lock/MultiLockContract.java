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

/** A multi-lock owned by a thread, which holds either all members or none. */
@ExtendWith(ContractExtension.class)
final class MultiLockContract {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final Duration SHORT = Duration.ofMillis(150);

  private final ContractFixture fixture;
  private final LockClient client;
  private final LockClient other;
  private final DistributedLock abc;

  MultiLockContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.other = fixture.client();
    this.abc = client.multiLock(member(client, "c"), member(client, "a"), member(client, "b"));
  }

  private DistributedLock member(LockClient holder, String suffix) {
    return holder.lock(fixture.name() + "-" + suffix);
  }

  private void awaitQueue(String suffix, int count) {
    fixture.awaitQueue(member(other, suffix), count);
  }

  private void assertFree(String... suffixes) throws Exception {
    for (String suffix : suffixes) {
      // Waits, because the release may run in the background.
      assertThat(member(other, suffix).tryLock(LONG)).as(suffix).isTrue();
      member(other, suffix).unlock();
    }
  }

  @Test
  void freeMembers_areAcquiredAndReleasedTogether() {
    assertThat(abc.tryLock()).isTrue();
    assertThat(abc.isHeldByCurrentThread()).isTrue();
    assertThat(abc.getHoldCount()).isEqualTo(1);
    assertThat(abc.isLocked()).isTrue();
    assertThat(abc.remaining()).isPositive();
    for (String suffix : List.of("a", "b", "c")) {
      assertThat(member(client, suffix).isHeldByCurrentThread()).as(suffix).isTrue();
      assertThat(member(other, suffix).tryLock()).as(suffix).isFalse();
    }
    abc.unlock();
    for (String suffix : List.of("a", "b", "c")) {
      assertThat(member(other, suffix).tryLock()).as(suffix).isTrue();
      member(other, suffix).unlock();
    }
    assertThat(abc.isLocked()).isFalse();
    assertThat(abc.remaining()).isZero();
  }

  @Test
  void busyMember_leavesTheOthersFree() throws Exception {
    member(other, "b").lock();
    assertThat(abc.tryLock()).isFalse();
    assertThat(abc.tryLock(SHORT)).isFalse();
    assertThat(abc.isHeldByCurrentThread()).isFalse();
    assertThat(abc.isLocked()).isTrue();
    assertFree("a", "c");
    member(other, "b").unlock();
    assertThat(abc.tryLock(LONG)).isTrue();
    abc.unlock();
  }

  @Test
  @Needs(Capability.QUEUE)
  void waiter_queuesForTheFirstBusyMember_whileHoldingEarlierMembers() throws Exception {
    member(other, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> abc.tryLock(LONG));
    awaitQueue("b", 1);
    assertThat(member(other, "a").inspect().holders())
        .singleElement()
        .satisfies(
            holder ->
                assertThat(holder.party().note())
                    .contains("together with", fixture.name() + "-b", fixture.name() + "-c"));
    assertThat(member(other, "c").isLocked()).isFalse();
    assertThat(acquired).isNotDone();
    member(other, "b").unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    assertThat(member(other, "c").isLocked()).isTrue();
    waiter.run(abc::unlock);
  }

  @Test
  void interrupt_whileWaiting_leavesNothing() throws Exception {
    member(other, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.start(abc::lockInterruptibly);
    awaitQueue("b", 1);
    waiter.awaitBlocked();
    waiter.interrupt();
    assertThatThrownBy(() -> acquired.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    awaitQueue("b", 0);
    assertFree("a", "c");
    member(other, "b").unlock();
  }

  @Test
  void interruptDuringLock_doesNotAbortTheWait_andPreservesInterruptStatus() throws Exception {
    member(other, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired =
        waiter.submit(
            () -> {
              abc.lock();
              return Thread.interrupted();
            });
    awaitQueue("b", 1);
    waiter.awaitBlocked();
    waiter.interrupt();
    member(other, "b").unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    waiter.run(abc::unlock);
  }

  @Test
  void alreadyOwnedMember_isReentered() throws Exception {
    DistributedLock b = member(client, "b");
    b.lock();
    assertThat(abc.tryLock()).isTrue();
    abc.lock();
    assertThat(b.getHoldCount()).isEqualTo(3);
    assertThat(abc.getHoldCount()).isEqualTo(2);
    abc.unlock();
    abc.unlock();
    assertThat(b.getHoldCount()).isEqualTo(1);
    assertThat(abc.isHeldByCurrentThread()).isFalse();
    member(other, "c").lock();
    assertThat(abc.tryLock()).isFalse();
    assertThat(abc.tryLock(SHORT)).isFalse();
    assertThatThrownBy(abc::unlock).isInstanceOf(NotHeldException.class);
    assertThat(b.isHeldByCurrentThread()).isTrue();
    assertThat(b.getHoldCount()).isEqualTo(1);
    member(other, "c").unlock();
    b.unlock();
    assertFree("a", "b", "c");
  }

  @Test
  void unlock_withoutOwningAllMembers_throwsNotHeldException_andReleasesNothing() throws Exception {
    assertThatThrownBy(abc::unlock).isInstanceOf(NotHeldException.class);
    DistributedLock a = member(client, "a");
    a.lock();
    assertThatThrownBy(abc::unlock)
        .isInstanceOf(NotHeldException.class)
        .hasMessageContaining(fixture.name() + "-b");
    assertThat(a.isHeldByCurrentThread()).isTrue();
    a.unlock();
    abc.lock();
    TestThread otherThread = fixture.thread();
    assertThatThrownBy(() -> otherThread.run(abc::unlock)).isInstanceOf(NotHeldException.class);
    assertThat(abc.isHeldByCurrentThread()).isTrue();
    abc.unlock();
  }

  @Test
  void leaseTime_endsAllMembers_countedFromWhenAllAreHeld() throws Exception {
    Duration leaseTime = Duration.ofMillis(800);
    member(other, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> abc.tryLock(LONG, leaseTime));
    awaitQueue("b", 1);
    long startNanos = System.nanoTime();
    await("the lease time to pass while it waits")
        .until(() -> System.nanoTime() - startNanos > leaseTime.toNanos());
    long releasedNanos = System.nanoTime();
    member(other, "b").unlock();
    assertThat(acquired.get(5, TimeUnit.SECONDS)).isTrue();
    assertFree("a", "b", "c");
    // The client may end the leases up to one percent early, to allow for clock drift.
    assertThat(Duration.ofNanos(System.nanoTime() - releasedNanos))
        .isGreaterThan(leaseTime.minusMillis(50));
    assertThatThrownBy(() -> waiter.run(abc::unlock)).isInstanceOf(LockLostException.class);
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostMembers_failLockAndUnlock_andUnlockDecrementsAllHoldCounts() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient client = fixture.client(network);
    DistributedLock ab = client.multiLock(member(client, "a"), member(client, "b"));
    ab.lock();
    fixture.endSessions(network);
    await("the loss").until(() -> client.status().held().isEmpty());
    assertThatThrownBy(ab::lock).isInstanceOf(LockLostException.class);
    assertThat(ab.getHoldCount()).isEqualTo(1);
    assertThatThrownBy(ab::unlock)
        .isInstanceOf(LockLostException.class)
        .satisfies(failure -> assertThat(failure.getSuppressed()).hasSize(1));
    assertThatThrownBy(ab::unlock).isInstanceOf(NotHeldException.class);
    assertThat(ab.tryLock()).isTrue();
    ab.unlock();
  }

  @Test
  void closedClient_failsTheWait_withClientClosedException() throws Exception {
    member(other, "b").lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.submit(() -> abc.tryLock(LONG));
    awaitQueue("b", 1);
    client.close();
    assertThatThrownBy(() -> acquired.get(5, TimeUnit.SECONDS))
        .isInstanceOf(ExecutionException.class)
        .hasCauseInstanceOf(ClientClosedException.class);
    assertThatThrownBy(abc::lock).isInstanceOf(ClientClosedException.class);
    assertFree("a", "c");
    member(other, "b").unlock();
  }

  @Test
  @Needs(Capability.TOGETHER)
  void freeMembers_areAcquiredInOneCall_andALostResponseLeavesNothing() throws Exception {
    FaultyNetwork network = fixture.network();
    LockClient faultyClient = fixture.client(network);
    String[] suffixes = suffixesInOneShard(network.store());
    DistributedLock locks =
        faultyClient.multiLock(
            member(faultyClient, suffixes[0]),
            member(faultyClient, suffixes[1]),
            member(faultyClient, suffixes[2]));
    locks.lock();
    locks.unlock();
    assertThat(network.faults().count(CallType.REQUEST_TOGETHER)).isEqualTo(1);
    assertThat(network.faults().count(CallType.REQUEST)).isZero();
    assertThat(network.faults().count(CallType.RELEASE)).isEqualTo(3);
    network.faults().injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.RESPONSE_LOST);
    assertThatThrownBy(locks::tryLock).isInstanceOf(StoreUnavailableException.class);
    assertFree(suffixes);
    network.faults().injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.RESPONSE_LOST);
    assertThat(locks.tryLock(LONG)).isTrue();
    locks.unlock();
    network.faults().injectNext(CallType.REQUEST_TOGETHER, DeliveryFault.REQUEST_LOST);
    assertThat(locks.tryLock(LONG)).isTrue();
    locks.unlock();
    assertThat(network.store().violations()).isEmpty();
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
            member(client, "b"), abc, member(client, "a").fair(), client.multiLock(abc));
    assertThat(withDuplicates.name()).isEqualTo(abc.name());
    assertThat(abc.name())
        .containsSubsequence(fixture.name() + "-a", fixture.name() + "-b", fixture.name() + "-c");
    withDuplicates.lock();
    assertThat(member(client, "b").getHoldCount()).isEqualTo(1);
    withDuplicates.unlock();
    assertFree("a", "b", "c");
  }

  @Test
  @Needs(Capability.QUEUE)
  void options_applyToAllMembers() throws Exception {
    DistributedLock configured = abc.fair().note("moving").leaseTime(LONG);
    assertThat(configured.tryLock()).isTrue();
    for (String suffix : List.of("a", "b", "c")) {
      assertThat(member(other, suffix).inspect().holders())
          .singleElement()
          .satisfies(holder -> assertThat(holder.party().note()).isEqualTo("moving"));
    }
    configured.unlock();
  }

  @Test
  void invalidArgumentsAndUnsupportedOperations_throw() {
    assertThatThrownBy(() -> client.multiLock()).isInstanceOf(IllegalArgumentException.class);
    List<DistributedLock> many =
        IntStream.range(0, 129).mapToObj(i -> member(client, "many" + i)).toList();
    assertThatThrownBy(() -> client.multiLock(many))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("128");
    assertThatThrownBy(abc::newCondition).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(abc::inspect).isInstanceOf(UnsupportedOperationException.class);
    assertThatThrownBy(() -> abc.tryLock(Duration.ofNanos(-1)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> abc.leaseTime(Duration.ZERO))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @Needs(Capability.FORGET)
  void unlock_withALostMember_namesIt_andReleasesTheOthers() throws Exception {
    String lost = member(client, "b").name();
    assertThat(abc.tryLock(Duration.ZERO, LONG)).isTrue();
    fixture.store().forget(new ResourceId(ResourceKind.LOCK, lost));

    assertThatThrownBy(abc::unlock)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining(lost);

    for (String suffix : List.of("a", "b", "c")) {
      member(other, suffix).acquire(Duration.ZERO).close();
    }
  }
}
