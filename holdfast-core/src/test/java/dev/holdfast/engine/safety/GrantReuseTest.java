package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.DistributedReadWriteLock;
import dev.holdfast.Lease;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.Token;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** S1 to S3 for leases that reuse a grant: local handoffs, cached locks and joining readers. */
class GrantReuseTest extends SafetyFixture {

  private final DistributedLock cached = lock.cached(ofMinutes(1));
  private final DistributedLock read = client.readWriteLock("k").readLock();

  @Test
  void handoffs_areExclusive_andRaiseTheToken_beyondTheRangeOfOneGrant() {
    Lease holder = acquire(lock);
    for (int i = 0; i <= Token.HANDOFFS_MAX; i++) {
      CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
      assertThat(next).isNotDone();
      holder.close();
      assertThat(holder.isHeld()).isFalse();
      assertThat(resultOf(next).fencingToken()).isGreaterThan(holder.fencingToken());
      holder = next.join();
    }
  }

  @Test
  void cachedGrant_raisesTheTokenAtEachUse() {
    List<Long> tokens = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      try (Lease lease = acquire(cached)) {
        tokens.add(lease.fencingToken());
      }
    }
    assertThat(tokens).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void grantWithALeaseTime_isNotHandedOff() {
    Lease first = acquire(lock.leaseTime(ofSeconds(5)));
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    first.close();
    assertThat(resultOf(next).remaining()).isLessThan(holders().get(0).remaining());
  }

  @Test
  void readGrantWithALeaseTime_isNotJoined() {
    acquire(read.leaseTime(ofSeconds(5)));
    acquire(read);
    time.pause(ofSeconds(6));
    assertThat(rival.lock("k").tryLock()).isFalse();
  }

  @Test
  void grantKnownToAFence_isReleasedInTheStore() {
    Lease first = acquire(cached);
    long sequence = ((StoreLease) first).ownRequest().orElseThrow().sequence();
    CompletableFuture<Lease> next = cached.acquireAsync(WAIT);
    first.close();
    assertThat(Token.sequence(resultOf(next).fencingToken())).isGreaterThan(sequence);
  }

  @Test
  void grantKnownToAFence_isNotCached() {
    Lease lease = acquire(cached);
    assertThat(((StoreLease) lease).ownRequest()).isPresent();
    lease.close();
    assertThat(holders()).isEmpty();
  }

  @Test
  void formerHolder_cannotUseOrReleaseTheGrantOfItsSuccessor() {
    Lease first = acquire(lock);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    first.close();
    first.close();
    assertThat(((StoreLease) first).ownRequest()).isEmpty();
    assertThat(resultOf(next).isHeld()).isTrue();
    assertThat(holders()).hasSize(1);
  }

  @Test
  void suspend_preventsAHandoff() {
    Lease first = acquire(lock);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    time.suspend(ofMinutes(1));
    first.close();
    assertThat(next).isNotDone();
  }

  @Test
  void suspend_preventsTheUseOfACachedGrant() {
    acquire(cached).close();
    time.suspend(ofMinutes(1));
    assertThat(cached.acquireAsync(WAIT)).isNotDone();
  }

  @Test
  void suspend_preventsJoiningAReader() {
    acquire(read);
    time.suspend(ofMinutes(1));
    assertThat(read.acquireAsync(WAIT)).isNotDone();
  }

  @Test
  void raiseOfTheTokens_appliesToTheNextLocalWaiter() {
    Lease first = acquire(lock);
    CompletableFuture<Lease> next = lock.acquireAsync(WAIT);
    long floor = first.fencingToken() + 5;
    client.raiseTokens(floor);
    first.close();
    assertThat(resultOf(next).fencingToken()).isGreaterThan(floor);
  }

  @Test
  void raiseOfTheTokens_appliesToACachedLock() {
    acquire(cached).close();
    long floor = client.highestToken() + 1_000_000;
    client.raiseTokens(floor);
    assertThat(acquire(cached).fencingToken()).isGreaterThan(floor);
  }

  @Test
  void raiseByAnotherClient_appliesToACachedLock() {
    acquire(cached).close();
    long floor = rival.highestToken() + 1_000_000;
    rival.raiseTokens(floor);
    assertThat(acquire(cached).fencingToken()).isGreaterThan(floor);
  }

  @Test
  void failedRaise_isReported() {
    store.refuseNext("raiseSequences");
    long floor = client.highestToken();
    assertThatThrownBy(() -> client.raiseTokens(floor)).isInstanceOf(StoreRefusedException.class);
  }

  @Test
  void highestToken_coversReusedGrants() {
    acquire(cached).close();
    assertThat(acquire(cached).fencingToken()).isLessThanOrEqualTo(client.highestToken());
  }

  @Test
  void cachedReadGrant_doesNotServeAWriter() {
    DistributedReadWriteLock both = client.readWriteLock("k");
    acquire(rival.readWriteLock("k").readLock());
    acquire(both.readLock().cached(ofMinutes(1))).close();
    assertThat(both.writeLock().cached(ofMinutes(1)).tryLock()).isFalse();
  }

  @Test
  void cachedGrantInUse_isKeptDespiteWaitersAndItsTimer() {
    acquire(cached).close();
    Lease lease = acquire(cached);
    CompletableFuture<Lease> local = cached.acquireAsync(WAIT);
    CompletableFuture<Lease> remote = rival.lock("k").acquireAsync(WAIT);
    time.advance(ofMinutes(2));
    assertThat(lease.isHeld()).isTrue();
    assertThat(local).isNotDone();
    assertThat(remote).isNotDone();
  }

  @Test
  void idleCachedGrant_isReleasedForAWaiter() {
    acquire(cached).close();
    assertThat(acquire(rival.lock("k")).isHeld()).isTrue();
  }

  @Test
  void idleCachedGrant_isReleasedAfterItsTime() {
    acquire(cached).close();
    time.advance(ofMinutes(1));
    assertThat(holders()).isEmpty();
  }

  @Test
  void cachedGrant_isNotUsedAfterADisconnect() {
    acquire(cached).close();
    store.events().onDetached();
    assertThat(holders()).isEmpty();
  }

  @Test
  void sharedReadGrant_isReleasedByItsLastReader() {
    Lease first = acquire(read);
    Lease second = acquire(read);
    first.close();
    assertThat(rival.lock("k").tryLock()).isFalse();
    second.close();
    assertThat(holders()).isEmpty();
  }

  @Test
  void lossOfASharedReadGrant_endsEveryReader() {
    List<Lease> readers = List.of(acquire(read), acquire(read));
    store.events().onMissing(Set.of(store.lastRequest().id()));
    assertThat(readers).noneMatch(Lease::isHeld);
  }
}
