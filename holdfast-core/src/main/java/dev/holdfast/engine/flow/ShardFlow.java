package dev.holdfast.engine.flow;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;

/** The flow control of one shard, which outlives its sessions. */
public record ShardFlow(CallQueue calls, RetryBatcher retries, RequestsInDoubt inDoubt) {

  public ShardFlow(TimeSource time, Scheduler scheduler, Duration commandTimeout, Duration ttl) {
    this(
        new CallQueue(time, scheduler, commandTimeout, ttl),
        new RetryBatcher(scheduler),
        new RequestsInDoubt());
  }
}
