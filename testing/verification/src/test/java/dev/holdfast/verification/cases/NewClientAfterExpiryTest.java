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

  private static final Duration LEASE_TIME = Duration.ofSeconds(3);

  @Test
  void deadHolder_newClientAcquiresRightAfterTheLeaseTime() throws Exception {
    try (RedisFixture fixture = RedisFixture.create()) {
      RemoteClient a = fixture.process(Duration.ofHours(1));
      LockClient existingClient = fixture.client(Duration.ofSeconds(60));
      assertThat(a.call("t1", "tryLockLease", "unexpired 0 3600000").get(0)).isEqualTo("true");
      long startNanos = System.nanoTime();
      assertThat(a.call("t1", "tryLockLease", "k 0 " + LEASE_TIME.toMillis()).get(0))
          .isEqualTo("true");
      a.process().kill();
      assertThat(existingClient.lock("unexpired").tryLock()).isFalse();
      // On a stalled machine, the lease of "k" may have expired by now. If so, check that its full
      // lease time has passed.
      if (existingClient.lock("k").tryLock()) {
        assertThat(Duration.ofNanos(System.nanoTime() - startNanos))
            .isGreaterThanOrEqualTo(LEASE_TIME);
        existingClient.lock("k").unlock();
      }

      RedisFixture.sleep(LEASE_TIME);

      try (LockClient newClient = LockClient.connect(fixture.server().uri())) {
        assertThat(newClient.lock("k").tryLock()).isTrue();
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
      assertThat(a.readWriteLock("r").readLock().leaseTime(LEASE_TIME).tryLock()).isTrue();
      assertThat(a.readWriteLock("w").writeLock().leaseTime(LEASE_TIME).tryLock()).isTrue();
      assertThat(a.semaphore("s").leaseTime(LEASE_TIME).tryAcquire()).isPresent();
      assertThat(both.leaseTime(LEASE_TIME).tryLock()).isTrue();
      network.refuse();
      network.reset();
      RedisFixture.sleep(LEASE_TIME);

      try (LockClient newClient = LockClient.connect(fixture.server().uri())) {
        assertThat(newClient.readWriteLock("r").writeLock().tryLock()).isTrue();
        assertThat(newClient.readWriteLock("w").readLock().tryLock()).isTrue();
        assertThat(newClient.semaphore("s").tryAcquire()).isPresent();
        assertThat(newClient.lock("m1").tryLock()).isTrue();
        assertThat(newClient.lock("m2").tryLock()).isTrue();
      }
      network.restore();
    }
  }
}
