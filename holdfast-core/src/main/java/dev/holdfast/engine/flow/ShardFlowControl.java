package dev.holdfast.engine.flow;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;

/**
 * The flow control of one shard of the store: its call queue, its pending retries and its count of
 * requests that got no response. It is kept when the shard's session is replaced.
 */
public record ShardFlowControl(
    CallQueue calls, RetryBatcher retries, InDoubtLimiter inDoubtLimiter) {

  public ShardFlowControl(
      TimeSource time, Scheduler scheduler, Duration commandTimeout, Duration ttl) {
    this(
        new CallQueue(time, scheduler, commandTimeout, ttl),
        new RetryBatcher(scheduler),
        new InDoubtLimiter());
  }
}
