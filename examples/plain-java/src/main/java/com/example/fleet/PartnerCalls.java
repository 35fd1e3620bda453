package com.example.fleet;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import dev.holdfast.PermitsNotSetException;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Limits the number of concurrent calls to a partner's service, across all processes. */
public final class PartnerCalls {

  private static final int MAX_CONCURRENT_CALLS = 3;
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  private final DistributedSemaphore semaphore;

  public PartnerCalls(LockClient locks) {
    semaphore = locks.semaphore("partner-calls");
  }

  /** Waits for a permit, then runs the request. */
  public <T> T call(Callable<T> request) throws Exception {
    try (Permits permit = acquire()) {
      return request.call();
    }
  }

  private Permits acquire() throws InterruptedException {
    try {
      return semaphore.acquire(1, MAX_WAIT);
    } catch (PermitsNotSetException notSet) {
      // This is the first use, or the store has lost its data.
      semaphore.trySetPermits(MAX_CONCURRENT_CALLS);
      return semaphore.acquire(1, MAX_WAIT);
    }
  }
}
