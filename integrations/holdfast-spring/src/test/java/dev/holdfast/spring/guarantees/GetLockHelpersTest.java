package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.spring.HoldfastLock;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The methods that an application's lock helper calls, with Redisson's meanings. */
@SuppressWarnings("LockNotBeforeTry") // The holds are under test.
class GetLockHelpersTest extends GetLockFixture {

  @Test
  void name_isThatOfGetLock() {
    assertThat(get("a").fenced().getName()).isEqualTo("a");
    assertThat(multi(List.of("b", "a")).getName()).isEqualTo("b, a");
  }

  @Test
  void holdCount_belongsToTheThreadAndTheMode() throws Exception {
    HoldfastLock reader = holdfast.getReadWriteLock("a").readLock();
    steps(get("a")::lock, multi(List.of("a", "b"))::lock, reader::lock).run();

    assertThat(get("a").getHoldCount()).isEqualTo(2);
    assertThat(multi(List.of("a", "b")).getHoldCount()).isOne();
    assertThat(reader.getHoldCount()).isOne();
    assertThat(onOtherThread(get("a")::getHoldCount)).isZero();

    lose("a");
    assertThat(get("a").getHoldCount()).isZero();
  }

  @Test
  void remainTimeToLive_isTheLeaseTime_orElseWithinTheSessionTtl() throws Exception {
    assertThat(get("a").remainTimeToLive()).isEqualTo(-2);

    get("a").lock(1, HOURS);
    get("b").lock();

    long ttl = client.sessionTtl().toMillis();
    assertThat(get("a").remainTimeToLive()).isBetween(HOURS.toMillis(1) / 2, HOURS.toMillis(1));
    assertThat(get("b").remainTimeToLive()).isBetween(1L, ttl);
    assertThat(onOtherThread(get("a")::remainTimeToLive)).isBetween(1L, ttl);
    multi(List.of("a", "b")).unlock();
  }

  @Test
  void forceUnlock_endsAllOwnHolds_afterTheCommit() {
    Runnable force = () -> assertThat(get("a").forceUnlock()).isTrue();

    transaction(get("a").fenced()::lock, get("a")::lock, this::deposit, force, locked("a")).run();

    assertThat(committed()).isOne();
    assertThat(get("a").getHoldCount()).isZero();
    assertThat(get("a").forceUnlock()).isFalse();
  }

  @Test
  void forceUnlock_revokesOtherHolders() throws Exception {
    Lease writer = other.lock("a").acquire();
    Lease reader = other.readWriteLock("b").readLock().acquire();
    HoldfastLock ownReader = holdfast.getReadWriteLock("b").readLock();
    ownReader.lock();

    assertThat(get("b").forceUnlock()).isFalse();
    assertThat(get("a").forceUnlock()).isTrue();
    assertThat(ownReader.forceUnlock()).isTrue();

    until(() -> writer.lossReason().isPresent() && reader.lossReason().isPresent());
  }

  @Test
  void currentLease_hasTheTokens_andCannotBeClosed() {
    HoldfastLock both = multi(List.of("a", "b"));
    assertThat(both.currentLease()).isEmpty();
    both.lock();

    Lease single = get("a").currentLease().orElseThrow();
    assertThat(token("a")).contains(single.fencingToken());
    assertThat(token("b")).contains(both.currentLease().orElseThrow().fencingToken("b"));
    assertThatThrownBy(single::close).hasMessageContaining("unlock()");

    both.unlock();
    assertThat(single.isHeld()).isFalse();
    assertThat(both.currentLease()).isEmpty();
  }
}
