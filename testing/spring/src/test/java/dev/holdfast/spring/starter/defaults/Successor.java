package dev.holdfast.spring.starter.defaults;

import static org.awaitility.Awaitility.await;

import dev.holdfast.spring.starter.getlock.Shop;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The sale of a lock's next holder, on a thread of its own. */
final class Successor {

  final CompletableFuture<Void> sale;

  /** Null until it has the lock and a connection. */
  private volatile Thread holder;

  private volatile boolean hasRead;

  Successor(Shop shop, String lock, String id) {
    sale =
        Shops.inBackground(() ->
            shop.withLock(
                lock,
                () ->
                    shop.transaction(() -> {
                      holder = Thread.currentThread();
                      shop.sell(id, () -> hasRead = true);
                    })));
  }

  /** Returns when it has read, or has the lock and waits for its predecessor's commit. */
  Successor awaitItsRead() {
    await()
        .atMost(Shops.TIMEOUT)
        .pollInterval(Duration.ofMillis(2))
        .until(() ->
            hasRead
                || sale.isDone()
                || (holder != null && holder.getState() == Thread.State.TIMED_WAITING));
    return this;
  }
}
