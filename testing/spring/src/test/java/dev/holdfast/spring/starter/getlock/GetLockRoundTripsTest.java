package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.isFree;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.concurrent.locks.Lock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Counts what a proxy sees: {@code getLock} sends Redis no more commands than {@code LockClient}.
 */
@Tag("slow")
@TestInstance(PER_CLASS)
@SuppressWarnings("LockNotBeforeTry") // Between lock and unlock only counters are read.
class GetLockRoundTripsTest {

  private static final int ROUNDS = 20;

  private RedisServer redis;
  private TcpProxy proxy;
  private Shop shop;
  private LockClient client;
  private LockClient rival;

  @BeforeAll
  void start() {
    redis = RedisServer.start();
    proxy = TcpProxy.to(redis.host(), redis.port());
    shop =
        new Shop(
            Database.POSTGRESQL.create(),
            Access.MYBATIS,
            "holdfast.url=redis://" + proxy.host() + ":" + proxy.port(),
            // No renewal falls into a test.
            "holdfast.session.ttl=10m");
    client = shop.bean(LockClient.class);
    rival = LockClient.connect(redis.uri());
  }

  @AfterAll
  void stop() throws Exception {
    Shop.closeAll(rival, shop, proxy, redis);
  }

  /** The two kinds of lock share no interface with these queries. */
  private record Subject(Lock lock, BooleanSupplier isHeld, BooleanSupplier isLocked) {
    void hold(Runnable work) {
      assertThat(lock.tryLock()).isTrue();
      work.run();
      lock.unlock();
    }
  }

  @Test
  void uncontended() {
    assertCommands(2, "free", it -> it.hold(() -> {}));
  }

  @Test
  void inATransaction() {
    assertCommands(2, "kept", it -> shop.transaction(() -> it.hold(() -> {})));
  }

  @Test
  void leaseTimeInAShortTransaction_isNotExtended() {
    HoldfastLock lock = shop.holdfast.getLock("timed");
    Runnable work =
        () ->
            shop.transaction(() -> {
              lock.lock(60, SECONDS);
              lock.unlock();
            });
    work.run(); // Opens the session and loads the scripts.
    assertThat(commands(() -> IntStream.range(0, ROUNDS).forEach(i -> work.run())))
        .isEqualTo(2 * ROUNDS);
  }

  @Test
  void reentrant() {
    assertCommands(2, "twice", it -> it.hold(() -> it.hold(() -> {})));
  }

  @Test
  void isHeldByCurrentThread() {
    assertCommands(
        2,
        "held",
        it -> {
          it.hold(() -> assertThat(it.isHeld.getAsBoolean()).isTrue());
          assertThat(it.isHeld.getAsBoolean()).isFalse();
        });
  }

  @Test
  void isLocked_whileHeld() {
    assertCommands(
        2, "locked", it -> it.hold(() -> assertThat(it.isLocked.getAsBoolean()).isTrue()));
  }

  @Test
  void busy() {
    rival.lock("busy").lock();
    assertCommands(1, "busy", it -> assertThat(it.lock.tryLock()).isFalse());
    assertCommands(1, "busy", it -> assertThat(it.isLocked.getAsBoolean()).isTrue());
  }

  @Test
  void multiLock() {
    HoldfastTemplate holdfast = shop.holdfast;
    for (Lock lock :
        List.of(
            client.multiLock(client.lock("a"), client.lock("b"), client.lock("c")),
            holdfast.getMultiLock(
                holdfast.getLock("a"), holdfast.getLock("b"), holdfast.getLock("c")))) {
      assertThat(isFree(lock)).isTrue(); // Loads the scripts.
      for (int i = 0; i < ROUNDS; i++) {
        assertThat(commands(() -> assertThat(lock.tryLock()).isTrue())).isEqualTo(1);
        // Timing decides how many of the releases share a batch, so only the bounds compare.
        assertThat(commands(lock::unlock)).isBetween(1L, 3L);
      }
    }
  }

  private void assertCommands(long expected, String name, Consumer<Subject> sequence) {
    DistributedLock plain = client.lock(name);
    HoldfastLock ours = shop.holdfast.getLock(name);
    long ofClient =
        repeat(sequence, new Subject(plain, plain::isHeldByCurrentThread, plain::isLocked));
    long ofGetLock =
        repeat(sequence, new Subject(ours, ours::isHeldByCurrentThread, ours::isLocked));
    assertThat(ofGetLock).isLessThanOrEqualTo(ofClient).isEqualTo(expected * ROUNDS);
  }

  private long repeat(Consumer<Subject> sequence, Subject subject) {
    sequence.accept(subject); // Opens the session and loads the scripts.
    return commands(() -> IntStream.range(0, ROUNDS).forEach(i -> sequence.accept(subject)));
  }

  private long commands(Runnable work) {
    long before = commandsSoFar();
    work.run();
    return commandsSoFar() - before;
  }

  private long commandsSoFar() {
    return proxy.requests().values().stream().mapToLong(Long::longValue).sum();
  }
}
