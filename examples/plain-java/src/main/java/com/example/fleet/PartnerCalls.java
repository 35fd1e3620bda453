package com.example.fleet;

import dev.holdfast.DistributedSemaphore;
import dev.holdfast.LockClient;
import dev.holdfast.Permits;
import java.time.Duration;
import java.util.concurrent.Callable;

/** Calls to a partner who wants few of them at a time, from all our processes together. */
public final class PartnerCalls {

  private static final int MAX_CONCURRENT_CALLS = 3;
  private static final Duration MAX_WAIT = Duration.ofSeconds(30);

  private final DistributedSemaphore semaphore;

  public PartnerCalls(LockClient locks) {
    semaphore = locks.semaphore("partner-calls");
    // Whoever comes first sets it for everybody.
    semaphore.trySetPermits(MAX_CONCURRENT_CALLS);
  }

  /** Calls when there is a place. */
  public <T> T call(Callable<T> request) throws Exception {
    try (Permits permit = semaphore.acquire(1, MAX_WAIT)) {
      return request.call();
    }
  }
}
