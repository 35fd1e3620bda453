package dev.holdfast.verification.overload;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.verification.load.LoadStore;
import dev.holdfast.verification.load.LoadStore.Features;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The kind of lock or semaphore that many callers wait for in an overload test. */
enum ContendedPrimitive {
  LOCK,
  FAIR_LOCK,
  SEMAPHORE;

  private static final String NAME = "contended";
  private static final int PERMITS = 16;

  /** The primitive that puts the most load on a store. */
  static ContendedPrimitive heaviestOn(LoadStore store) {
    if (store.supports(Features.ALL)) {
      return SEMAPHORE;
    }
    return store.supports(Features.FAIR) ? FAIR_LOCK : LOCK;
  }

  /** Creates the semaphore, which stays in the store for the whole test. */
  static void prepare(LoadStore store, LockClient client) {
    if (store.supports(Features.ALL)) {
      client.semaphore(NAME).trySetPermits(PERMITS);
    }
  }

  /** Requests the lock or one permit. */
  CompletableFuture<? extends AutoCloseable> request(LockClient client, Duration wait) {
    return switch (this) {
      case LOCK -> client.lock(NAME).acquireAsync(wait);
      case FAIR_LOCK -> client.fairLock(NAME).acquireAsync(wait);
      case SEMAPHORE -> client.semaphore(NAME).acquireAsync(1, wait);
    };
  }

  /** Acquires the lock or all permits, and returns the action that releases them. */
  Runnable acquireAll(LockClient client, Duration wait) throws InterruptedException {
    if (this == SEMAPHORE) {
      Permits permits = client.semaphore(NAME).acquire(PERMITS, wait);
      return permits::close;
    }
    Lease lease = client.lock(NAME).acquire(wait);
    return lease::close;
  }
}
