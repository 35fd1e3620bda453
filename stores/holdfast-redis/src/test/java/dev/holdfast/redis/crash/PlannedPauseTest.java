package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.TAG;
import static dev.holdfast.redis.crash.Deployment.WAIT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * With {@code longestTtl}, a planned change of the primary pauses grants too. Under continuous use,
 * no call throws and no lease is lost.
 */
@Tag("full")
class PlannedPauseTest {

  private static final Duration TTL = Duration.ofSeconds(30);

  @Test
  void sentinelFailover_failsNoCall_andLosesNoLease() throws Exception {
    try (SentinelDeployment deployment = Topology.startSentinel()) {
      assertUndisturbed(deployment, deployment.group()::failOver);
    }
  }

  @Test
  void clusterFailover_failsNoCall_andLosesNoLease() throws Exception {
    try (ClusterDeployment deployment = new ClusterDeployment(Duration.ofSeconds(6), 1)) {
      assertUndisturbed(
          deployment,
          () -> {
            RedisServer replica = deployment.replicas().get(0);
            deployment.cluster().failOverTo(replica);
            return replica;
          });
    }
  }

  @Test
  void slotMigration_failsNoCall_andLosesNoLease() throws Exception {
    try (ClusterDeployment deployment = new ClusterDeployment(Duration.ofSeconds(6), 1)) {
      RedisCluster cluster = deployment.cluster();
      RedisServer from = deployment.firstPrimary();
      RedisServer to =
          cluster.primaries().stream().filter(server -> server != from).findFirst().orElseThrow();
      assertUndisturbed(
          deployment,
          () -> {
            cluster.slotMigration(deployment.shard().sessions(), from, to).begin().complete();
            return to;
          });
    }
  }

  /** {@code change} returns the new primary. */
  private static void assertUndisturbed(Deployment deployment, Supplier<RedisServer> change)
      throws Exception {
    try (Fleet fleet = Fleet.of(deployment, TTL, "")) {
      List<Lease> leases = Fleet.acquireAll(fleet.connect("holder"), Fleet.names("held", 20));
      Rival rival = new Rival(fleet.connect("rival"), leases);
      DistributedLock one = fleet.connect("one").lock(TAG + "contended");
      DistributedLock other = fleet.connect("other").lock(TAG + "contended");
      DistributedLock free = fleet.connect("impatient").lock(TAG + "uncontended");
      try (Worker first = new Worker(() -> Optional.of(one.acquire(WAIT)));
          Worker second = new Worker(() -> Optional.of(other.acquire(WAIT)));
          Worker impatient = new Worker(() -> free.tryAcquire(Duration.ZERO))) {
        List<Worker> workers = List.of(first, second, impatient);
        workers.forEach(Worker::awaitProgress);

        RedisServer successor = change.get();

        awaitPause(deployment, successor);
        rival.assertWaitsBehindEveryHolder();
        workers.forEach(Worker::awaitProgress);
      }
      Fleet.releaseAll(leases);
      rival.assertSucceedsEveryHolder();
      assertThat(fleet.lost()).isEmpty();
    }
  }

  private static void awaitPause(Deployment deployment, RedisServer primary) {
    String sessions = deployment.shard().sessions();
    await()
        .atMost(WAIT)
        .until(() -> Deployment.command(primary, "HEXISTS", sessions, "@").equals("1"));
  }

  /** Acquires and releases a lock until it is closed, and then throws what it has caught. */
  private static final class Worker implements AutoCloseable {
    private final AtomicLong cycles = new AtomicLong();
    private final CompletableFuture<Void> task;
    private volatile boolean stopped;

    Worker(Callable<Optional<Lease>> acquire) {
      task = CompletableFuture.runAsync(() -> work(acquire), run -> new Thread(run).start());
    }

    private void work(Callable<Optional<Lease>> acquire) {
      long lastToken = 0;
      while (!stopped) {
        try (Lease lease = acquire.call().orElseThrow()) {
          assertThat(lease.fencingToken()).isGreaterThan(lastToken);
          lastToken = lease.fencingToken();
        } catch (Exception failure) {
          throw new CompletionException(failure);
        }
        cycles.incrementAndGet();
      }
    }

    void awaitProgress() {
      long target = cycles.get() + 10;
      await().atMost(WAIT).until(() -> cycles.get() >= target || task.isDone());
    }

    @Override
    public void close() {
      stopped = true;
      task.join();
    }
  }
}
