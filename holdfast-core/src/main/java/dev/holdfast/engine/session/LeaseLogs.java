package dev.holdfast.engine.session;

import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * A client's warnings about its leases. Each kind has its own logger and rate limit, so that a
 * frequent kind hides no other and can be turned off alone. The logger names are documented.
 *
 * @param overrun for lease times that ran out, which some programs intend
 * @param reclaimed has a limit only to bound its memory, because no reclaim should be silent
 * @param member for the problems of a partition group's member
 * @param worker for the exceptions of a partition's worker
 */
public record LeaseLogs(
    LimitedLog lost,
    LimitedLog revoked,
    LimitedLog overrun,
    LimitedLog leak,
    LimitedLog cycle,
    LimitedLog reclaimed,
    LimitedLog member,
    LimitedLog worker) {

  /** Creates the logs; {@code writer} calls the logging framework, and may block. */
  public static LeaseLogs of(TimeSource time, Scheduler timer, Executor writer) {
    Duration minute = Duration.ofMinutes(1);
    return new LeaseLogs(
        new LimitedLog(logger("lease.lost"), 10, minute, time, timer, writer),
        new LimitedLog(logger("lease.revoked"), 100, minute, time, timer, writer),
        new LimitedLog(logger("lease.overrun"), 3, Duration.ofMinutes(10), time, timer, writer),
        new LimitedLog(logger("lease.leak"), 10, minute, time, timer, writer),
        new LimitedLog(logger("lease.cycle"), 20, minute, time, timer, writer),
        new LimitedLog(logger("lease.reclaimed"), 100_000, minute, time, timer, writer),
        new LimitedLog(logger("partitions.member"), 10, minute, time, timer, writer),
        new LimitedLog(logger("partitions.worker"), 10, minute, time, timer, writer));
  }

  private static System.Logger logger(String kind) {
    return System.getLogger("dev.holdfast." + kind);
  }

  /** Logs what was suppressed. Completes when everything is written. */
  public CompletableFuture<?> close() {
    return CompletableFuture.allOf(
        lost.close(),
        revoked.close(),
        overrun.close(),
        leak.close(),
        cycle.close(),
        reclaimed.close(),
        member.close(),
        worker.close());
  }
}
