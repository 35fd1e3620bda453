package com.example.fleet;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Limits the number of concurrent calls to a partner's service, across all processes. */
public final class PartnerCalls {

  private static final int MAX_CONCURRENT_CALLS = 3;
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  private final DistributedSemaphore semaphore;

  public PartnerCalls(LockClient locks) {
    semaphore = locks.semaphore("partner-calls");
    // The first process sets the limit for all of them.
    semaphore.trySetPermits(MAX_CONCURRENT_CALLS);
  }

  /** Waits for a permit, then runs the request. */
  public <T> T call(Callable<T> request) throws Exception {
    try (Permits permit = semaphore.acquire(1, MAX_WAIT)) {
      return request.call();
    }
  }
}
