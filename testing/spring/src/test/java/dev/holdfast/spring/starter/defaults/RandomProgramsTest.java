package dev.holdfast.spring.starter.defaults;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.getlock.RandomProgram;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.transaction.UnexpectedRollbackException;

/** The rows count exactly the committed sales of {@link RandomProgram}s that use no fence. */
@Tag("slow")
class RandomProgramsTest {

  private static final int PROGRAMS = Depth.isFull() ? 600 : 150;

  private final AtomicInteger overtakings = new AtomicInteger();
  private final AtomicInteger sales = new AtomicInteger();

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, JDBC",
    "POSTGRESQL, JPA",
    "MARIADB, JDBC",
    "MYSQL, JPA",
    "MYSQL, MYBATIS"
  })
  @CiCases({"POSTGRESQL, JPA", "MYSQL, MYBATIS"})
  void programsWithLosses_storeExactlyWhatTheyCommitted(Database database, Access access) {
    String url = database.create();
    long seed = Depth.seed();
    var numbers = new AtomicInteger();
    String[] pool = {
      "spring.datasource.hikari.maximum-pool-size=20", "spring.datasource.hikari.minimum-idle=20"
    };
    try (RedisServer redis = RedisServer.start();
        Shop shop = Shops.start(url, access, redis.uri(), List.of(), pool);
        Shop rival = Shops.start(url, Access.JDBC, redis.uri(), List.of(), pool)) {

      fromFourThreads(
          PROGRAMS,
          () -> new Trial(shop, rival).run(seed, numbers.getAndIncrement(), database, access));
    }

    assertThat(sales).hasValueGreaterThan(PROGRAMS / 4);
    assertThat(overtakings).hasValueGreaterThan(PROGRAMS / 40);
  }

  /** One program and its rivals. It has its own products, so that a wrong row names its cause. */
  private final class Trial implements RandomProgram.World {
    private final Shop shop;
    private final Shop rival;
    private final Map<String, Integer> committed = new ConcurrentHashMap<>();
    private final List<CompletableFuture<Void>> rivalSales = new ArrayList<>();

    Trial(Shop shop, Shop rival) {
      this.shop = shop;
      this.rival = rival;
    }

    void run(long seed, int number, Database database, Access access) {
      List<String> products = Stream.generate(shop::newProduct).limit(3).toList();
      products.forEach(it -> committed.put(it, 0));
      // The first values of Random are alike for neighbouring seeds.
      long ownSeed = new SplittableRandom(seed << 20 | number).nextLong();
      var program = new RandomProgram(shop, products, this, ownSeed).withPlainCalls();

      boolean inTask = number % 4 != 0;
      Runnable run =
          () -> {
            try {
              program.run(access == Access.JPA);
            } finally {
              assertThat(products).allMatch(it -> shop.holdfast.getLock(it).getHoldCount() == 0);
            }
          };

      Throwable failure =
          Shop.withoutJpaWrapper(
              catchThrowable(
                  inTask ? () -> Form.join(shop.bean(Form.Methods.class).task(run)) : run::run));

      String label = "seed %d, program %d: %s".formatted(seed, number, program);
      rivalSales.forEach(it -> assertThat(it).as(label).succeedsWithin(Shops.TIMEOUT));
      // Outside a task, or after its lease time, a lost getLock fails only one transaction.
      boolean mayIgnoreALoss =
          label.contains("caught(LockLostException)") && (!inTask || label.contains("Briefly"));
      if (!mayIgnoreALoss) {
        assertThat(products.stream().map(shop::stored))
            .as(label)
            .containsExactlyElementsOf(products.stream().map(committed::get).toList());
      }
      boolean oldSnapshot =
          failure instanceof LockedDeclarationException
              && !database.isPostgresql()
              && failure.getMessage().contains("snapshot");
      if (!oldSnapshot && !isExpected(failure)) {
        throw new AssertionError(label, failure);
      }
    }

    private static boolean isExpected(Throwable failure) {
      return failure == null
          || Stream.of(
                  RandomProgram.Cancelled.class,
                  HoldfastException.class,
                  LockLostException.class,
                  ConcurrencyFailureException.class,
                  UnexpectedRollbackException.class)
              .anyMatch(it -> it.isInstance(failure));
    }

    @Override
    public void onCommitted(String product) {
      committed.merge(product, 1, Integer::sum);
      sales.incrementAndGet();
    }

    @Override
    public void overtake(String product, boolean revoke) {
      if (revoke) {
        rival.bean(LockClient.class).lock(product).forceUnlock();
      }
      var read = new CountDownLatch(1);
      rivalSales.add(
          Shops.inBackground(() -> {
            Throwable failure = catchThrowable(() -> sell(product, read));
            read.countDown();
            if (!isExpected(failure)) {
              throw failure;
            }
          }));
      Shop.run(read::await);
    }

    private void sell(String product, CountDownLatch read) throws InterruptedException {
      HoldfastLock lock = rival.holdfast.getLock(product);
      if (lock.tryLock(150, MILLISECONDS)) {
        try {
          overtakings.incrementAndGet();
          rival.transaction(() -> rival.sell(product, read::countDown));
          onCommitted(product);
        } finally {
          if (lock.isHeldByCurrentThread()) {
            lock.unlock();
          }
        }
      }
    }
  }
}
