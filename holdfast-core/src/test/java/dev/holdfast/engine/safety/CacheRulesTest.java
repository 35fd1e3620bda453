package dev.holdfast.engine.safety;

import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.spi.HoldAnswer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When a released grant is cached, and which acquisition may reuse it. */
class CacheRulesTest extends SafetyFixture {

  private final DistributedLock cached = lock.cached(ofMinutes(1));
  private final DistributedLock cachedRead =
      client.readWriteLock("k").readLock().cached(ofMinutes(1));

  private static Lease acquireAndRelease(DistributedLock target) {
    Lease lease = acquire(target);
    lease.close();
    return lease;
  }

  @Test
  void acquisitionWithTheSameOptions_reusesTheGrant() {
    Lease first = acquireAndRelease(cached);
    time.pause(ofSeconds(5));
    assertThat(grantOf(acquire(cached))).isEqualTo(grantOf(first));
  }

  @ParameterizedTest
  @EnumSource
  void acquisitionWithOtherOptions_getsANewGrant_withoutWaiting(LockOption option) {
    Lease first = acquireAndRelease(cached);
    Lease next = resultOf(option.applyTo(cached).acquireAsync(Duration.ZERO));
    assertThat(grantOf(next)).isGreaterThan(grantOf(first));
  }

  @ParameterizedTest
  @EnumSource(names = {"FAIR", "LEASE_TIME", "MINIMUM_HOLD"})
  void lockWithAnOptionThatTheStoreEnforces_isNotShownAsCached(LockOption option) {
    acquire(option.applyTo(cached));
    assertThat(store.lastRequest().note()).isEmpty();
  }

  @Test
  void grant_isNotCached_whileARemoteCallerWaits() {
    Lease holder = acquire(cached);
    CompletableFuture<Lease> remote = rival.lock("k").acquireAsync(WAIT);
    holder.close();
    assertThat(remote).isCompleted();
  }

  @Test
  void grant_isNotCached_whileALocalCallerWaitsThatCannotUseIt() {
    Lease holder = acquire(cached);
    CompletableFuture<Lease> local = lock.leaseTime(ofSeconds(5)).acquireAsync(WAIT);
    holder.close();
    assertThat(local).isCompleted();
  }

  @Test
  void grantThatArrivedAfterADisconnect_isNotCached() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> holder = cached.acquireAsync(WAIT);
    store.events().onDetached();
    respond.run();
    var _ = resultOf(holder).closeAsync();
    reconnectToAnotherServer();
    assertThat(holders()).isEmpty();
  }

  @Test
  void grantOlderThanAThirdOfTheTtl_isNotCached() {
    Lease holder = acquire(cached);
    time.advance(ofSeconds(10));
    holder.close();
    assertThat(holders()).isEmpty();
  }

  @Test
  void grant_isNotReusedAfterItsCacheTime_beforeItsTimerRuns() {
    DistributedLock brieflyCached = lock.cached(ofSeconds(5));
    Lease first = acquireAndRelease(brieflyCached);
    time.pause(ofSeconds(5));
    assertThat(grantOf(acquire(brieflyCached))).isGreaterThan(grantOf(first));
  }

  @Test
  void grantThatTheStoreHasLost_isNotReusedWhileItsReleaseIsUnanswered() {
    acquireAndRelease(cached);
    space.forget(LOCK);
    acquire(rival.lock("k"));
    store.delayNextResponse("release");
    // The next renewal finds the record missing.
    time.advance(ofSeconds(10));
    assertThat(cached.acquireAsync(WAIT)).isNotDone();
  }

  @Test
  void grantBelowRaisedTokens_isNotReused_evenIfTheCachedLocksCannotBeRecalled() {
    acquireAndRelease(cached);
    long floor = client.highestToken() + 1_000_000;
    store.refuseNext("list");
    client.raiseTokens(floor);
    assertThat(acquire(cached).fencingToken()).isGreaterThan(floor);
  }

  @Test
  void overdueRenewal_releasesTheCachedGrant() {
    acquireAndRelease(cached);
    store.failAll("renew");
    time.advance(ofSeconds(14));
    assertThat(holders()).hasSize(1);
    time.advance(ofSeconds(2));
    assertThat(holders()).isEmpty();
  }

  // ---- readers ---------------------------------------------------------------------------------

  @Test
  void reusedReadGrant_continuesAboveTheTokensOfAllItsReaders() {
    Lease first = acquire(cachedRead);
    Lease joined = acquireAndRelease(cachedRead);
    first.close();
    List<Lease> readers = List.of(first, joined, acquire(cachedRead), acquire(cachedRead));
    assertThat(readers).allMatch(reader -> grantOf(reader) == grantOf(first));
    assertThat(readers.stream().map(Lease::fencingToken)).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void readGrantThatANewerOneHasReplaced_isNotCached() {
    Lease first = acquire(cachedRead);
    acquireAndRelease(cachedRead);
    // A reader that does not wait gets a grant of its own, which later readers may join.
    resultOf(cachedRead.acquireAsync(Duration.ZERO)).close();
    first.close();
    assertThat(holders()).isEmpty();
  }

  @Test
  void readGrantWithTheMinimumHoldOfAnotherReader_isNotCached() {
    // The client must enforce the minimum, but would release a cached grant for any waiter.
    store.answerAll("holdAtLeast", () -> completedFuture(HoldAnswer.UNSUPPORTED));
    Lease last = acquire(cachedRead);
    try (Lease other = acquire(cachedRead)) {
      other.holdAtLeast(ofSeconds(5));
    }
    last.close();
    CompletableFuture<Lease> writer = rival.lock("k").acquireAsync(WAIT);
    assertThat(writer).isNotDone();
    time.advance(ofSeconds(5));
    assertThat(writer).isCompleted();
  }
}
