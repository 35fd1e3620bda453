package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastPartitionGroup;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.spring.starter.getlock.Shop.Methods;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Two strict applications share partitions, and their workers read and write counters. PostgreSQL
 * also has the locks; with the other databases, they are in Redis.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class PartitionsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private final RedisServer redis = RedisServer.start();

  @AfterAll
  void stopRedis() {
    redis.close();
  }

  private Shop shop(Database database, String url, Access access) {
    String store = database.isPostgresql() ? "holdfast.store=jdbc" : "holdfast.url=" + redis.uri();
    return new Shop(url, access, List.of(Methods.class), store, Shop.STRICT);
  }

  @ParameterizedTest
  @CsvSource({"MARIADB, JPA", "POSTGRESQL, JDBC", "MYSQL, MYBATIS", "POSTGRESQL, JPA"})
  @CiCases("POSTGRESQL, JDBC")
  void staleWorker_losesNoUpdate(Database database, Access access) throws Exception {
    String url = database.assumeAvailable().create();
    try (Shop first = shop(database, url, access);
        Shop second = shop(database, url, access)) {
      assertThat(sellTwice(first, second, /* fenced= */ true)).isEqualTo(new Sales(1, 1));
      assertThat(sellTwice(first, second, /* fenced= */ false)).isEqualTo(new Sales(1, 1));
    }
  }

  private record Sales(int confirmed, int stored) {}

  /** A worker loses its lease after its read, and writes after its successor has committed. */
  private static Sales sellTwice(Shop first, Shop second, boolean fenced) throws Exception {
    String id = first.newProduct();
    var hasRead = new CompletableFuture<Lease>();
    var successorSold = new CountDownLatch(1);
    var staleSold = new CompletableFuture<Boolean>();
    PartitionWorker stale =
        partition -> {
          try {
            first.transaction(() ->
                first.sell(
                    id,
                    () -> {
                      hasRead.complete(partition.lease());
                      successorSold.await();
                    }));
            staleSold.complete(true);
          } catch (FencedRollbackException | LockLostException rejected) {
            staleSold.complete(false);
          } catch (RuntimeException failure) {
            staleSold.completeExceptionally(failure);
          }
        };
    Partitions stalled = group(first, id, fenced).stopTimeout(TIMEOUT).start(stale);
    Lease lease = hasRead.get(TIMEOUT.toSeconds(), SECONDS);
    var _ = stalled.closeAsync();
    second
        .bean(LockClient.class)
        .revoke(lease.name(), lease.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    group(second, id, fenced)
        .start(partition -> {
          second.transaction(() -> second.sell(id));
          successorSold.countDown();
          partition.sleep(Duration.ofDays(1));
        });
    return new Sales(staleSold.get(TIMEOUT.toSeconds(), SECONDS) ? 2 : 1, first.stored(id));
  }

  private static HoldfastPartitionGroup group(Shop shop, String name, boolean fenced) {
    HoldfastPartitionGroup group = shop.holdfast.partitions(name, 1);
    return fenced ? group.fenced() : group;
  }

  @ParameterizedTest
  @CsvSource({
    "MARIADB, JPA, true",
    "POSTGRESQL, JPA, true",
    "MYSQL, JDBC, true",
    "POSTGRESQL, MYBATIS, false"
  })
  @CiCases("MARIADB, JPA")
  void joinAndShutdown_loseNoSale_andEachLastStepCommits(
      Database database, Access access, boolean fenced) {
    String url = database.assumeAvailable().create();
    Work work;
    try (Shop second = shop(database, url, access)) {
      work = new Work(IntStream.range(0, 4).mapToObj(it -> second.newProduct()).toList(), fenced);
      Partitions staying;
      try (Shop first = shop(database, url, access)) {
        Partitions leaving = work.start(first);
        awaitShare(leaving, 4);
        staying = work.start(second);
        awaitShare(staying, 2);
        awaitShare(leaving, 2);
      }
      awaitShare(staying, 4);
      assertThat(staying.status().failing()).isEmpty();
    }

    assertThat(work.failures).isEmpty();
    assertThat(work.lastSteps).hasValue(work.runs.get());
    for (int i = 0; i < work.products.size(); i++) {
      String query = "SELECT sold FROM product WHERE id = ?";
      assertThat(Database.jdbc(url).queryForObject(query, Integer.class, work.products.get(i)))
          .isEqualTo(work.sold.get(i))
          .isPositive();
    }
  }

  private static void awaitShare(Partitions member, int size) {
    await().atMost(TIMEOUT).until(() -> member.status().owned().size() == size);
  }

  /** Each partition sells one product, in all the ways in which a worker can. */
  private static final class Work {
    final List<String> products;
    final boolean fenced;
    final AtomicIntegerArray sold;
    final AtomicInteger runs = new AtomicInteger();
    final AtomicInteger lastSteps = new AtomicInteger();
    final List<RuntimeException> failures = new CopyOnWriteArrayList<>();

    Work(List<String> products, boolean fenced) {
      this.products = products;
      this.fenced = fenced;
      this.sold = new AtomicIntegerArray(products.size());
    }

    Partitions start(Shop shop) {
      HoldfastPartitionGroup group = shop.holdfast.partitions(products.get(0), products.size());
      Methods methods = shop.bean(Methods.class);
      return (fenced ? group.fenced() : group).start(it -> run(shop, methods, it));
    }

    private void run(Shop shop, Methods methods, Partition partition) throws InterruptedException {
      String id = products.get(partition.index());
      Runnable sale = () -> shop.sell(id);
      runs.incrementAndGet();
      try {
        while (partition.isActive()) {
          shop.transaction(sale::run);
          sale.run();
          methods.locked(partition.lease().name(), sale);
          shop.withLock(id, () -> shop.transaction(sale::run));
          sold.addAndGet(partition.index(), 4);
          partition.sleep(Duration.ofMillis(50));
        }
        methods.fenced(id, sale);
        sold.incrementAndGet(partition.index());
        lastSteps.incrementAndGet();
      } catch (RuntimeException failure) {
        failures.add(failure);
      }
    }
  }
}
