package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.TAG;
import static dev.holdfast.redis.crash.Deployment.WAIT;
import static dev.holdfast.redis.crash.Fleet.acquireAll;
import static dev.holdfast.redis.crash.Fleet.names;
import static dev.holdfast.redis.crash.Fleet.releaseAll;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.Permits;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Every kind of lease survives one failover that loses grants, releases, a handoff and an
 * extension. The new primary believes that the client "former" still has what it has released.
 */
@Tag("full")
class MixedLeasesFailoverTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final Duration LEASE_TIME = Duration.ofSeconds(25);
  private static final List<String> LOCKS = names("lock", 2_000);
  private static final List<String> WAITERS = List.of("first", "second", "third");
  private static final String READ = TAG + "read";
  private static final String WRITTEN = TAG + "written";
  private static final String POOL = TAG + "pool";
  private static final String FAIR = TAG + "fair";
  private static final String EXTENDED = TAG + "extended";

  @ParameterizedTest
  @EnumSource
  void lostGrantsAndReleases_costNoLease_andKeepTheQueueInOrder(Topology topology)
      throws Exception {
    try (Deployment deployment = topology.start();
        Fleet fleet = Fleet.of(deployment, TTL, "")) {
      LockClient former = fleet.connect("former");
      LockClient holder = fleet.connect("holder");
      LockClient reader = fleet.connect("reader");
      LockClient rival = fleet.connect("rival");

      List<Lease> released = new ArrayList<>(acquireAll(former, LOCKS.subList(0, 1_000)));
      released.add(former.readWriteLock(READ).writeLock().acquire(WAIT));
      released.add(former.readWriteLock(WRITTEN).readLock().acquire(WAIT));
      released.add(former.fairLock(FAIR).acquire(WAIT));
      assertThat(former.semaphore(POOL).trySetPermits(5)).isTrue();
      Permits releasedPermits = former.semaphore(POOL).acquire(3, WAIT);
      Permits earlyPermits = reader.semaphore(POOL).acquire(2, WAIT);
      CompletableFuture<Lease> handoff = enqueue(holder);
      List<CompletableFuture<Lease>> queue =
          WAITERS.stream().map(name -> enqueue(fleet.connect(name))).toList();
      DistributedLock extended = holder.lock(EXTENDED);
      assertThat(extended.tryLock(WAIT, LEASE_TIME)).isTrue();
      Instant firstLeaseEnd = Instant.now().plus(LEASE_TIME);
      deployment.awaitReplication();

      deployment.stallReplication();
      releaseAll(released);
      releasedPermits.release();
      List<Lease> locks = acquireAll(holder, LOCKS);
      List<Lease> readers =
          List.of(
              holder.readWriteLock(READ).readLock().acquire(WAIT),
              reader.readWriteLock(READ).readLock().acquire(WAIT));
      Lease writer = holder.readWriteLock(WRITTEN).writeLock().acquire(WAIT);
      Permits latePermits = holder.semaphore(POOL).acquire(3, WAIT);
      Lease fair = handoff.join();
      assertThat(extended.tryLock(WAIT, Duration.ofMinutes(5))).isTrue();

      deployment.firstPrimary().kill();
      Rival lockRival = new Rival(rival, locks);

      lockRival.assertWaitsBehindEveryHolder();
      List<String> lostGrants = new ArrayList<>(LOCKS);
      lostGrants.addAll(List.of(READ, READ, WRITTEN, POOL, FAIR));
      assertThat(fleet.reclaimed().stream().sorted().toList())
          .isEqualTo(lostGrants.stream().sorted().toList());
      // Shares whose release was lost would hide a missing reclaim until their session ends.
      former.close();
      assertThat(rival.readWriteLock(READ).writeLock().tryAcquire(Duration.ZERO)).isEmpty();
      rival.readWriteLock(READ).readLock().acquire(WAIT).close();
      assertThat(rival.readWriteLock(WRITTEN).readLock().tryAcquire(Duration.ZERO)).isEmpty();
      assertThat(rival.semaphore(POOL).tryAcquire()).isEmpty();
      Duration pastFirstLease = Duration.between(Instant.now(), firstLeaseEnd.plusSeconds(1));
      assertThat(
              rival
                  .lock(EXTENDED)
                  .tryAcquire(pastFirstLease.isNegative() ? Duration.ZERO : pastFirstLease))
          .isEmpty();

      extended.unlock();
      extended.unlock();
      assertServedInOrder(rival, fair, queue);
      assertSucceeded(readers, rival.readWriteLock(READ).writeLock());
      assertSucceeded(List.of(writer), rival.readWriteLock(WRITTEN).writeLock());
      earlyPermits.release();
      latePermits.release();
      rival.semaphore(POOL).acquire(5, WAIT).release();
      releaseAll(locks);
      lockRival.assertSucceedsEveryHolder();
      assertThat(fleet.lost()).isEmpty();
    }
  }

  private static CompletableFuture<Lease> enqueue(LockClient client) {
    CompletableFuture<Lease> request = client.fairLock(FAIR).acquireAsync(WAIT.multipliedBy(2));
    await().atMost(WAIT).until(() -> waiters(client).contains(client.name()));
    return request;
  }

  private static List<String> waiters(LockClient client) {
    return client.fairLock(FAIR).inspect().queue().stream()
        .map(LockView.Waiter::party)
        .map(LockView.Party::client)
        .toList();
  }

  private static void assertServedInOrder(
      LockClient observer, Lease first, List<CompletableFuture<Lease>> queue) {
    assertThat(waiters(observer)).isEqualTo(WAITERS);
    Lease current = first;
    for (int i = 0; i < queue.size(); i++) {
      assertThat(queue.subList(i, queue.size())).noneMatch(CompletableFuture::isDone);
      current.close();
      Lease next = queue.get(i).join();
      assertThat(next.fencingToken()).isGreaterThan(current.fencingToken());
      current = next;
    }
    current.close();
  }

  /** Each of the leases alone must exclude the successor. */
  private static void assertSucceeded(List<Lease> leases, DistributedLock successor)
      throws InterruptedException {
    for (Lease lease : leases) {
      assertThat(successor.tryAcquire(Duration.ZERO)).isEmpty();
      assertThat(lease.isHeld()).isTrue();
      lease.close();
    }
    try (Lease next = successor.acquire(WAIT)) {
      assertThat(leases).allMatch(lease -> lease.fencingToken() < next.fencingToken());
    }
  }
}
