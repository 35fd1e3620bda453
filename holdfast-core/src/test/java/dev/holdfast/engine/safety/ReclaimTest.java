package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.Lease;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.SessionListener.Known;
import dev.holdfast.spi.Token;
import dev.holdfast.store.support.ReclaimingListener;
import dev.holdfast.store.support.ReclaimingListener.HeldGrant;
import org.junit.jupiter.api.Test;

/** S1 and S3: after a data loss, a store may restore exactly the grants that are still valid. */
class ReclaimTest extends SafetyFixture {

  private HeldGrant reclaimable() {
    return ReclaimingListener.of(store.events()).heldGrant(store.lastRequest().id());
  }

  @Test
  void validLease_keepsItsToken_andAtLeastItsRemainingTime() {
    Lease lease = acquire(lock.leaseTime(ofSeconds(20)));
    time.advance(ofSeconds(5));
    assertThat(reclaimable().sequence()).isEqualTo(Token.sequence(lease.fencingToken()));
    assertThat(reclaimable().units()).isEqualTo(Request.ALL);
    // The store's clock may run 1% faster than the client's.
    assertThat(reclaimable().request().leaseTime().orElseThrow())
        .isBetween(lease.remaining().multipliedBy(100).dividedBy(99), ofSeconds(15));
    assertThat(store.events().known()).extracting(Known::held).containsExactly(true);
  }

  @Test
  void expiredSession_reclaimsNothing() {
    acquire(lock);
    time.pause(VALIDITY);
    assertThat(reclaimable()).isNull();
  }

  @Test
  void expiredLeaseTime_isNotReclaimed() {
    acquire(lock.leaseTime(ofSeconds(5)));
    time.pause(ofMillis(4950));
    assertThat(reclaimable()).isNull();
  }

  @Test
  void suspendedClient_reclaimsNothing() {
    acquire(lock);
    time.suspend(ofMinutes(1));
    assertThat(reclaimable()).isNull();
  }

  @Test
  void waiter_isNotReclaimed() {
    acquire(rival.lock("k"));
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
    assertThat(reclaimable()).isNull();
    assertThat(store.events().known()).extracting(Known::held).containsExactly(false);
  }

  @Test
  void unconfirmedRelease_isNotReclaimed() {
    Lease lease = acquire(lock);
    store.loseNextResponse("release");
    assertThat(lease.closeAsync()).isNotDone();
    assertThat(reclaimable()).isNull();
    assertThat(store.events().known()).isEmpty();
    assertThat(store.events().releasing()).hasSize(1);
  }

  @Test
  void releasedPermits_areNotReclaimed() {
    DistributedSemaphore semaphore = client.semaphore("k");
    semaphore.trySetPermits(3);
    semaphore.tryAcquire(3).orElseThrow().release(2);
    assertThat(reclaimable().units()).isOne();
    assertThat(store.events().known()).extracting(Known::units).containsExactly(1);
  }

  @Test
  void reclaimedLease_storesItsMinimumHoldAgain() {
    store.answerAll("holdAtLeast", () -> completedFuture(HoldAnswer.STORED));
    Lease lease = acquire(lock.atLeast(ofSeconds(20)));
    store.heal();
    ReclaimingListener.of(store.events()).onReclaimed(store.lastRequest().id());
    lease.close();
    assertThat(rival.lock("k").tryLock()).isFalse();
  }
}
