package dev.holdfast.spring.starter.getlock;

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
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.Depth;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.dao.ConcurrencyFailureException;
import org.springframework.transaction.UnexpectedRollbackException;

/** Two instances run {@link RandomProgram}s. The rows must count exactly the committed sales. */
@Tag("slow")
class FencedLockProgramsTest {

  private static final int PROGRAMS = Depth.isFull() ? 400 : 120;
  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  private static final List<Class<?>> EXPECTED_FAILURES =
      List.of(
          RandomProgram.Cancelled.class,
          HoldfastException.class,
          LockLostException.class,
          ConcurrencyFailureException.class,
          UnexpectedRollbackException.class);

  private final RedisServer redis = RedisServer.start();
  private final List<Shop> shops = new ArrayList<>();
  private final Map<String, Integer> committed = new ConcurrentHashMap<>();
  private final AtomicInteger overtakings = new AtomicInteger();
  private List<String> products;
  private Database database;
  private Access access;
  private boolean fenced;

  @AfterEach
  void stop() {
    shops.forEach(Shop::close);
    redis.close();
  }

  @ParameterizedTest
  @CsvSource({
    "MYSQL, JDBC",
    "MYSQL, JPA",
    "MYSQL, MYBATIS",
    "POSTGRESQL, JDBC",
    "POSTGRESQL, JPA",
    "POSTGRESQL, MYBATIS"
  })
  @CiCases({"MYSQL, MYBATIS", "POSTGRESQL, JPA"})
  void programsWithLosses_storeExactlyWhatTheyCommitted(Database database, Access access) {
    start(database, access, true);
    long seed = Depth.seed();
    AtomicInteger numbers = new AtomicInteger();

    fromFourThreads(PROGRAMS, () -> run(seed, numbers.getAndIncrement()));

    assertThat(stored()).as("seed %d", seed).isEqualTo(committed);
    assertThat(committed.values().stream().mapToInt(it -> it).sum()).isGreaterThan(PROGRAMS / 4);
    assertThat(overtakings).hasValueGreaterThan(PROGRAMS / 40);
    assertThat(products).noneMatch(it -> shops.get(0).holdfast.getLock(it).isLocked());
  }

  /** One program runs at a time, and waits for its rivals' reads, so no race decides the result. */
  @ParameterizedTest
  @CsvSource({"MYSQL, MYBATIS", "POSTGRESQL, JPA", "POSTGRESQL, JDBC"})
  @CiCases("POSTGRESQL, JDBC")
  void sameProgramsWithoutFenced_loseAnUpdate(Database database, Access access) {
    start(database, access, false);

    for (int number = 0; number < PROGRAMS && stored().equals(committed); number++) {
      run(1, number);
    }

    assertThat(products).anyMatch(it -> shops.get(0).stored(it) < committed.get(it));
  }

  private void start(Database database, Access access, boolean fenced) {
    this.database = database;
    this.access = access;
    this.fenced = fenced;
    String url = database.create();
    for (int i = 0; i < 2; i++) {
      Shop shop =
          new Shop(
              url,
              access,
              List.of(Shop.Methods.class),
              "holdfast.url=" + redis.uri(),
              "holdfast.fencing.max-wait=1s",
              // The losses and the unfenced methods cause warnings.
              "logging.level.dev.holdfast=error",
              "spring.datasource.hikari.maximum-pool-size=20");
      shops.add(shop.fenced(fenced));
    }
    products = Stream.generate(shops.get(0)::newProduct).limit(8).toList();
    products.forEach(it -> committed.put(it, 0));
  }

  private Map<String, Integer> stored() {
    Map<String, Integer> stored = new ConcurrentHashMap<>();
    products.forEach(it -> stored.put(it, shops.get(0).stored(it)));
    return stored;
  }

  private void run(long seed, int number) {
    // The first values of Random are alike for neighbouring seeds.
    Random random = new Random(new SplittableRandom(seed << 20 | number).nextLong());
    List<String> own = new ArrayList<>(products);
    Collections.shuffle(own, random);
    Shop shop = shops.get(number % 2);
    Rivals rivals = new Rivals(shops.get(1 - number % 2));
    var program = new RandomProgram(shop, own.subList(0, 3), rivals, random.nextLong());

    Throwable failure = catchThrowable(() -> program.run(access == Access.JPA));

    String description = "seed %d, program %d: %s".formatted(seed, number, program);
    requireExpected(failure, description);
    rivals.sales.forEach(it -> assertThat(it).as(description).succeedsWithin(TIMEOUT));
    assertThat(own).as(description).allMatch(it -> shop.holdfast.getLock(it).getHoldCount() == 0);
  }

  private void requireExpected(Throwable failure, String description) {
    if (failure != null
        && EXPECTED_FAILURES.stream().noneMatch(it -> it.isInstance(failure))
        && !isKnownRefusal(failure)) {
      throw new AssertionError(description, failure);
    }
  }

  /** It needs a lock that follows its transaction's first statement. */
  private boolean isKnownRefusal(Throwable thrown) {
    Throwable failure = Shop.withoutJpaWrapper(thrown);
    return failure instanceof LockedDeclarationException
        && database == Database.MYSQL
        && failure.getMessage().contains("snapshot");
  }

  /** The sales with which the other instance overtakes one program. */
  private final class Rivals implements RandomProgram.World {
    final List<CompletableFuture<Void>> sales = new ArrayList<>();
    private final Shop shop;

    Rivals(Shop shop) {
      this.shop = shop;
    }

    @Override
    public void onCommitted(String product) {
      committed.merge(product, 1, Integer::sum);
    }

    @Override
    public void overtake(String product, boolean revoke) {
      if (revoke) {
        shop.bean(LockClient.class).lock(product).forceUnlock();
      }
      CountDownLatch read = new CountDownLatch(1);
      sales.add(
          CompletableFuture.runAsync(
              () -> {
                Throwable failure = catchThrowable(() -> sell(product, read));
                read.countDown();
                requireExpected(failure, "the rival");
              },
              task -> new Thread(task).start()));
      // A fenced rival cannot read while the program's transaction has the guard row.
      Shop.run(() -> read.await(fenced ? 150 : TIMEOUT.toMillis(), MILLISECONDS));
    }

    private void sell(String product, CountDownLatch read) throws InterruptedException {
      HoldfastLock lock = shop.ported(shop.holdfast.getLock(product));
      if (lock.tryLock(150, MILLISECONDS)) {
        try {
          overtakings.incrementAndGet();
          shop.transaction(() -> shop.sell(product, read::countDown));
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
