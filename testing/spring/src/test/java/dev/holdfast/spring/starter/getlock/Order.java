package dev.holdfast.spring.starter.getlock;

import java.util.function.Consumer;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;

/** The two places of a request's lock. */
enum Order {
  LOCK_IN_TRANSACTION,
  TRANSACTION_IN_LOCK;

  void run(Shop shop, String name, ThrowingCallable work) {
    run(shop, locked -> shop.withLock(name, locked), work);
  }

  void run(Shop shop, Consumer<ThrowingCallable> withLock, ThrowingCallable work) {
    if (this == LOCK_IN_TRANSACTION) {
      shop.transaction(() -> withLock.accept(work));
    } else {
      withLock.accept(() -> shop.transaction(work));
    }
  }
}
