package dev.holdfast.verification.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.scenario.RedisFixture;
import dev.holdfast.verification.scenario.RemoteClient;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A new client can acquire a dead holder's lock as soon as the lease time has passed. */
@Tag("slow")
class NewClientAfterExpiryTest {

  private static final Duration LEASE = Duration.ofSeconds(3);

  @Test
  void deadHolder_newClientAcquiresRightAfterTheLeaseTime() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(Duration.ofHours(1));
      LockClient early = fixture.client(Duration.ofSeconds(60));
      assertThat(a.call("t1", "tryLockLease", "unexpired 0 3600000").get(0)).isEqualTo("true");
      long startNanos = System.nanoTime();
      assertThat(a.call("t1", "tryLockLease", "k 0 " + LEASE.toMillis()).get(0)).isEqualTo("true");
      a.process().kill();
      assertThat(early.lock("unexpired").tryLock()).isFalse();
      // On a stalled machine the short lease may have expired by now, but never early.
      if (early.lock("k").tryLock()) {
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos)).isGreaterThanOrEqualTo(LEASE);
        early.lock("k").unlock();
      }

      RedisFixture.sleep(LEASE);

      try (LockClient newcomer = LockClient.connect(fixture.server().uri())) {
        assertThat(newcomer.lock("k").tryLock()).isTrue();
      }
    }
  }

  @Test
  void partitionedHolders_ofEveryPrimitive_expireWithTheirLeaseTime() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      TcpProxy network = fixture.network();
      LockClient a = fixture.client(network, Duration.ofSeconds(60));
      a.semaphore("s").trySetPermits(1);
      DistributedLock both = a.multiLock(a.lock("m1"), a.lock("m2"));
      assertThat(a.readWriteLock("r").readLock().leaseTime(LEASE).tryLock()).isTrue();
      assertThat(a.readWriteLock("w").writeLock().leaseTime(LEASE).tryLock()).isTrue();
      assertThat(a.semaphore("s").leaseTime(LEASE).tryAcquire()).isPresent();
      assertThat(both.leaseTime(LEASE).tryLock()).isTrue();
      network.refuse();
      network.reset();
      RedisFixture.sleep(LEASE);

      try (LockClient newcomer = LockClient.connect(fixture.server().uri())) {
        assertThat(newcomer.readWriteLock("r").writeLock().tryLock()).isTrue();
        assertThat(newcomer.readWriteLock("w").readLock().tryLock()).isTrue();
        assertThat(newcomer.semaphore("s").tryAcquire()).isPresent();
        assertThat(newcomer.lock("m1").tryLock()).isTrue();
        assertThat(newcomer.lock("m2").tryLock()).isTrue();
      }
      network.restore();
    }
  }
}
