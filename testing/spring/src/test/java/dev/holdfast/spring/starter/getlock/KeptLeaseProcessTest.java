package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** A transaction extends a lease time only for as long as its process runs. */
@Tag("slow")
class KeptLeaseProcessTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration LEASE_TIME = Duration.ofSeconds(2);

  /** Unlocks at once, and commits when it gets a line of input. */
  static final class Holder {
    private Holder() {}

    @SuppressWarnings("LockNotBeforeTry")
    public static void main(String[] arguments) {
      // The session outlasts the test, so that only the lease time can free the lock.
      String[] properties = {"holdfast.url=" + arguments[1], "holdfast.session.ttl=10m"};
      try (Shop shop = new Shop(arguments[0], Access.MYBATIS, properties)) {
        shop.transaction(() -> shop.withLock("warm-up", () -> {}));
        HoldfastLock lock = shop.holdfast.getLock("kept");
        shop.transaction(() -> {
          lock.lock(LEASE_TIME.toSeconds(), SECONDS);
          lock.unlock();
          System.out.println("unlocked");
          assertThat(System.in.read()).isPositive();
        });
        System.out.println("result: committed");
      } catch (LockLostException lost) {
        System.out.println("result: " + lost.getMessage());
      }
    }
  }

  @Test
  void stoppedHolder_losesItsKeptLock_andCannotCommit() throws InterruptedException {
    try (RedisServer redis = RedisServer.start();
        LockClient rival = LockClient.connect(redis.uri());
        LineProcess holder =
            ChildJvm.of(Holder.class, Database.POSTGRESQL.create(), redis.uri()).start()) {
      holder.await("unlocked", TIMEOUT);
      assertThat(rival.lock("kept").tryAcquire(LEASE_TIME.multipliedBy(2))).isEmpty();

      holder.pause();
      assertThat(rival.lock("kept").inspect().holders())
          .allSatisfy(it -> assertThat(it.remaining()).isLessThan(LEASE_TIME.plusMillis(10)));
      try (Lease next = rival.lock("kept").acquire(TIMEOUT)) {
        holder.resume();
        holder.send("commit");

        assertThat(holder.await("result: ", TIMEOUT)).contains("rolled back");
        assertThat(next.isHeld()).isTrue();
      }
    }
  }
}
