package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.server.RedisServer;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Lock;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Shows that the other tests' code does lose updates with an exempt lock that ignores the
 * transaction.
 */
@Tag("slow")
class GetLockControlTest {

  @Test
  void saleBetweenUnlockAndCommit_isLostWithLockClient_andExcludedWithGetLock() {
    try (RedisServer redis = RedisServer.start();
        Shop shop =
            new Shop(
                Database.POSTGRESQL.create(),
                Access.JPA,
                "holdfast.url=" + redis.uri(),
                "holdfast.spring.strict-exempt=GetLockControlTest")) {
      String early = shop.newProduct();
      assertThat(sellTwice(shop, early, shop.bean(LockClient.class).lock(early))).isEqualTo(2);
      assertThat(shop.stored(early)).isEqualTo(1);

      String kept = shop.newProduct();
      assertThat(sellTwice(shop, kept, shop.holdfast.getLock(kept))).isEqualTo(1);
      assertThat(shop.stored(kept)).isEqualTo(1);
    }
  }

  /** Tries a second sale before the first has committed, and returns how many succeeded. */
  private static int sellTwice(Shop shop, String id, Lock lock) {
    AtomicInteger sales = new AtomicInteger();
    ThrowingCallable sale =
        () -> {
          if (lock.tryLock()) {
            try {
              shop.sell(id);
              sales.incrementAndGet();
            } finally {
              lock.unlock();
            }
          }
        };
    shop.transaction(() -> {
      sale.call();
      onAnotherThread(() -> shop.transaction(sale));
    });
    return sales.get();
  }
}
