package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Which exclusive waiters of one client share a store request, and which may inherit its grant. */
class SharedRequestTest extends SafetyFixture {

  private final DistributedLock brief = lock.leaseTime(ofSeconds(5));
  private final DistributedLock lengthy = lock.leaseTime(ofSeconds(20));

  /** The second waiter joins the request of the first, which cancels before the response. */
  private CompletableFuture<Lease> inheritRequest(DistributedLock first, DistributedLock second) {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> cancelled = first.acquireAsync(WAIT);
    CompletableFuture<Lease> heir = second.acquireAsync(WAIT);
    cancelled.cancel(false);
    respond.run();
    return heir;
  }

  private Duration remainingInStore() {
    return holders().get(0).remaining();
  }

  @Test
  void grantWithAShorterLeaseTime_isNotInherited() {
    Lease lease = resultOf(inheritRequest(brief, lengthy));
    time.advance(ofSeconds(6));
    assertThat(lease.isHeld()).isTrue();
    assertThat(rival.lock("k").tryLock()).isFalse();
  }

  @Test
  void grantWithALongerLeaseTime_isNotInherited() {
    resultOf(inheritRequest(lengthy, brief));
    assertThat(remainingInStore()).isEqualTo(ofSeconds(5));
  }

  @Test
  void grantWithTheSameLeaseTime_isInherited() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> cancelled = brief.acquireAsync(WAIT);
    CompletableFuture<Lease> heir = brief.acquireAsync(WAIT);
    long token = holders().get(0).fencingToken();
    cancelled.cancel(false);
    respond.run();
    assertThat(resultOf(heir).fencingToken()).isEqualTo(token);
  }

  @Test
  void grantWithoutALeaseTime_getsThatOfItsHeir() {
    resultOf(inheritRequest(lock, brief));
    assertThat(remainingInStore()).isEqualTo(ofSeconds(5));
  }

  @Test
  void queuedRequest_isInheritedWithItsPlace_andGetsTheLeaseTimeOfItsHeir() {
    Lease holder = acquire(rival.lock("k"));
    CompletableFuture<Lease> heir = inheritRequest(brief, lengthy);
    CompletableFuture<Lease> later = rival.lock("k").fair().acquireAsync(WAIT);
    holder.close();
    assertThat(heir).isCompleted();
    assertThat(later).isNotDone();
    assertThat(remainingInStore()).isEqualTo(ofSeconds(20));
  }

  @Test
  void waiters_shareOneRequest_untilTheLastCancels() {
    acquire(rival.lock("k"));
    CompletableFuture<Lease> first = lock.acquireAsync(WAIT);
    CompletableFuture<Lease> second = lock.acquireAsync(WAIT);
    assertThat(queueInStore()).hasSize(1);
    first.cancel(false);
    assertThat(queueInStore()).hasSize(1);
    second.cancel(false);
    assertThat(queueInStore()).isEmpty();
  }

  @Test
  void fairWaiter_hasItsOwnPlaceInTheQueue() {
    acquire(rival.lock("k"));
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
    assertThat(lock.fair().acquireAsync(WAIT)).isNotDone();
    assertThat(queueInStore()).hasSize(2);
  }

  @Test
  void callerThatDoesNotWait_doesNotJoinAnUnansweredRequest() {
    acquire(rival.lock("k"));
    store.delayNextResponse("request");
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
    assertThat(lock.acquireAsync(Duration.ZERO)).isCompletedExceptionally();
  }

  @Test
  void callerThatDoesNotWait_doesNotOvertakeALocalWaiter_evenIfTheStoreWouldGrantIt() {
    acquire(rival.lock("k"));
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
    space.forget(LOCK);
    assertThat(lock.tryLock()).isFalse();
    assertThat(client.readWriteLock("k").readLock().tryLock()).isFalse();
  }
}
