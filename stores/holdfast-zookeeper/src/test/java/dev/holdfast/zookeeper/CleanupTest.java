package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import dev.holdfast.tck.time.PausableTime;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.zookeeper.admin.Sweeper;
import dev.holdfast.zookeeper.client.SessionCalls;
import dev.holdfast.zookeeper.connection.Connector;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that unused nodes are eventually removed from ZooKeeper, and that their removal does not
 * break locking.
 */
class CleanupTest extends ServerFixture {
  @Test
  void emptyParents_areRemoved() throws Exception {
    LockClient client = client();
    for (int i = 0; i < 100; i++) {
      client.lock("k" + i).acquire(WAIT).close();
    }
    client.close();
    await(() -> {
      server.reapContainers();
      return !children("/").contains("hf");
    });
  }

  @Test
  @Tag("slow")
  void parentsRemovedConcurrently_doNotBreakExclusion() throws Exception {
    ZooKeeper raw = rawClient();
    AtomicInteger holderCount = new AtomicInteger();
    List<CompletableFuture<Void>> workers = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      DistributedLock lock = client().lock("k");
      workers.add(
          CompletableFuture.runAsync(
              () -> {
                for (int round = 0; round < 50; round++) {
                  lock.lock();
                  try {
                    assertThat(holderCount.incrementAndGet()).isOne();
                    assertThat(lock.inspect().holders()).hasSize(1);
                    holderCount.decrementAndGet();
                  } finally {
                    lock.unlock();
                  }
                  raw.delete(path("k"), -1, (rc, path, ctx) -> {}, null);
                  raw.delete(NodePaths.parent(path("k")), -1, (rc, path, ctx) -> {}, null);
                }
              },
              task -> new Thread(task).start()));
    }
    assertThat(Futures.forEach(workers, worker -> worker)).succeedsWithin(WAIT);
  }

  @Test
  void sweep_removesExpiredMinimumHoldsAndOldLatches() throws Exception {
    LockClient client = client();
    client.countDownLatch("k").trySetCount(0);
    client.lock("k").atLeast(Duration.ofMillis(500)).acquire(WAIT).close();
    client.close();
    String latch = path("k").replace("/lock/", "/latch/");
    PausableTime time = closeAfterTest(new PausableTime());
    StoreContext context = new StoreContext("sweeper", "host", 1, time, time);
    ZooKeeperOptions options =
        ZooKeeperOptions.of(
            StoreAddress.parse("zookeeper://" + server.hostAndPort() + "?timeout=30s"), false);
    Connector connector = new Connector(options, context);
    closeAfterTest(() -> connector.close().get());
    SessionCalls calls =
        new SessionCalls(
            connector.open(WAIT, event -> {}).get(), options, new NodePaths("/hf", false), context);
    calls.multi(List.of(SessionCalls.touch("/hf")), calls.deadline()).get();
    await(() -> {
      Sweeper.sweep(calls, NodePaths.bucket("k")).get();
      return children(path("k")).isEmpty();
    });
    assertThat(children(latch)).contains("state");
    server.tree().getNode(latch + "/state").stat.setMtime(0);
    Sweeper.sweep(calls, NodePaths.bucket("k")).get();
    assertThat(children(latch)).isEmpty();

    client().countDownLatch("k").trySetCount(1);
    server.tree().getNode(latch + "/state").stat.setMtime(0);
    Sweeper.sweep(calls, NodePaths.bucket("k")).get();
    assertThat(children(latch)).as("an open round of any age").contains("state");
  }

  @Test
  @Tag("slow")
  void minimumHold_survivesKill_andExpiresWithoutAWaiter() throws Exception {
    LineProcess job =
        closeAfterTest(ChildJvm.of(Job.class, uri(server.getClientPort(), "ttl=4s")).start());
    long start = Long.parseLong(job.await("held ", WAIT).substring(5));
    job.kill();
    await(() -> server.getSessionTracker().globalSessions().isEmpty());
    assertThat(children(path("k"))).singleElement().asString().startsWith("v1~hold~");
    await(() -> {
      try (LockClient shortLivedClient =
          LockClient.connect(uri(server.getClientPort(), LONG_TTL))) {
        return shortLivedClient.lock("k").tryAcquire(Duration.ZERO).isPresent();
      }
    });
    assertThat(System.currentTimeMillis() - start).isGreaterThanOrEqualTo(7_000);
  }

  /** Holds the lock until it is killed. */
  public static final class Job {
    private Job() {}

    public static void main(String[] args) throws Exception {
      DistributedLock lock = LockClient.connect(args[0]).lock("k");
      long start = System.currentTimeMillis();
      lock.atLeast(Duration.ofSeconds(7)).lock();
      System.out.println("held " + start);
      System.in.readAllBytes();
    }
  }
}
