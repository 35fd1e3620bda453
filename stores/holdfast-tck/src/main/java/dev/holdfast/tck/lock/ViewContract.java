package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * The state of a lock as other clients see it. {@code party()} describes a holder or waiter: its
 * client, process, thread and note.
 */
@ExtendWith(ContractExtension.class)
final class ViewContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedLock lock;
  private final DistributedLock otherClientLock;

  ViewContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.lock = fixture.client().lock(fixture.name());
    this.otherClientLock = fixture.client().lock(fixture.name());
  }

  @Test
  void freeLock_isNotLocked() {
    assertThat(lock.isLocked()).isFalse();
    assertThat(lock.remaining()).isZero();
    assertThat(lock.inspect()).isEqualTo(new LockView(fixture.name(), List.of(), List.of()));
  }

  @Test
  @Needs(Capability.SESSIONS)
  void heldLock_showsItsHolderToEveryClient() throws Exception {
    Lease lease = lock.note("a note").acquire(LONG_WAIT);
    for (DistributedLock observedLock : List.of(lock, otherClientLock)) {
      assertThat(observedLock.isLocked()).isTrue();
      assertThat(observedLock.remaining())
          .isPositive()
          .isLessThanOrEqualTo(ContractFixture.DEFAULT_TTL);
      assertThat(observedLock.isHeldByCurrentThread()).isFalse();
      assertThat(observedLock.inspect().holders())
          .singleElement()
          .satisfies(holder -> {
            assertThat(holder.fencingToken()).isEqualTo(lease.fencingToken());
            assertThat(holder.party().client()).isEqualTo("client-1");
            assertThat(holder.party().note()).isEqualTo("a note");
            assertThat(holder.party().pid()).isEqualTo(ProcessHandle.current().pid());
            assertThat(holder.party().thread()).isEqualTo(Thread.currentThread().getName());
          });
    }
    lease.close();
  }

  @Test
  @Needs(Capability.QUEUE)
  void waiter_isSeenInTheQueue() throws Exception {
    lock.lock();
    TestThread waiter = fixture.thread();
    CompletableFuture<Boolean> acquired = waiter.start(otherClientLock.note("in a hurry")::lock);
    fixture.awaitQueue(1);
    assertThat(lock.inspect().queue())
        .singleElement()
        .satisfies(waiting -> {
          assertThat(waiting.party().client()).isEqualTo("client-2");
          assertThat(waiting.party().note()).isEqualTo("in a hurry");
          assertThat(waiting.party().thread()).isEqualTo(waiter.javaThread().getName());
        });
    lock.unlock();
    acquired.get(5, TimeUnit.SECONDS);
    waiter.run(otherClientLock::unlock);
  }

  @Test
  void lockOwnedByAThread_isNotOwnedThroughAnotherClient() {
    lock.lock();
    assertHeldElsewhere(otherClientLock);

    lock.unlock();
    assertFree(otherClientLock);
  }

  @Test
  void multiLock_showsEachMemberAsHeld() {
    LockClient client = fixture.client();
    LockClient observer = fixture.client();
    DistributedLock second = observer.lock(fixture.name() + "-b");
    DistributedLock both = client.multiLock(client.lock(lock.name()), client.lock(second.name()));

    both.lock();
    assertHeldElsewhere(otherClientLock);
    assertHeldElsewhere(second);
    assertHeldElsewhere(observer.multiLock(observer.lock(lock.name()), second));

    both.unlock();
    assertFree(otherClientLock);
    assertFree(second);
  }

  @Test
  @Needs(Capability.UNITS)
  void readWriteLock_showsWhichModesAreHeld() {
    DistributedReadWriteLock owned = fixture.client().readWriteLock(fixture.name());
    DistributedReadWriteLock observed = fixture.client().readWriteLock(fixture.name());
    owned.readLock().lock();
    assertHeldElsewhere(observed.readLock());
    assertFree(observed.writeLock());
    owned.readLock().unlock();
    owned.writeLock().lock();
    assertHeldElsewhere(observed.writeLock());
    // The write lock includes the right to read, so the read lock is reported as held too.
    assertHeldElsewhere(observed.readLock());
    owned.writeLock().unlock();
    assertFree(observed.writeLock());
  }

  private static void assertFree(DistributedLock observed) {
    assertThat(observed.isLocked()).isFalse();
    assertThat(observed.remaining()).isZero();
  }

  private static void assertHeldElsewhere(DistributedLock observed) {
    assertThat(observed.isLocked()).isTrue();
    assertThat(observed.remaining()).isPositive();
    assertThat(observed.isHeldByCurrentThread()).isFalse();
    assertThat(observed.getHoldCount()).isZero();
  }
}
