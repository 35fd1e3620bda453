package dev.holdfast.engine.lease;

import dev.holdfast.Lease;
import dev.holdfast.LossReason;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.engine.queue.MinimumHold;
import dev.holdfast.engine.queue.ReleaseOutcome;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/** A lease as the application sees it: any thread may use and close it. */
public final class LeaseHandle implements Lease, StoreLease {

  private final LeaseServices client;
  private final EngineLease lease;
  private final CloseDeadline end = new CloseDeadline();

  public LeaseHandle(LeaseServices client, EngineLease lease) {
    this.client = client;
    this.lease = lease;
  }

  @Override
  public String name() {
    return lease.queue().resource().name();
  }

  @Override
  public long fencingToken() {
    return lease.token();
  }

  @Override
  public boolean isHeld() {
    long nowNanos = client.nanos();
    return lease.held(nowNanos) && end.remainingNanos(nowNanos) > 0;
  }

  @Override
  public Duration remaining() {
    Duration own = Duration.ofNanos(end.remainingNanos(client.nanos()));
    Duration remaining = LeaseTime.remaining(client, lease);
    return own.compareTo(remaining) < 0 ? own : remaining;
  }

  @Override
  public void requireRemaining(Duration atLeast) {
    LeaseTime.require(client, lease, "Lease of '", remaining(), atLeast);
  }

  @Override
  public void onLost(Runnable listener) {
    lease.onLost(Objects.requireNonNull(listener, "listener"), client.context().callbacks());
  }

  @Override
  public Optional<LossReason> lossReason() {
    return Optional.ofNullable(lease.lossReason());
  }

  @Override
  public boolean closeAfter(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException(
          "A lease can't be closed in the past: " + DurationText.of(time));
    }
    long nanos = Waits.checkedNanos(time);
    return !over() && end.set(nanos, client.context(), this::closeByTimer);
  }

  /** Runs on the timer and does not block. A loss is reported to listeners. */
  private void closeByTimer() {
    var unused =
        lease
            .queue()
            .release(lease)
            .thenAccept(outcome -> LeaseRelease.report(client, lease, outcome));
  }

  @Override
  public void close() {
    if (end.close()) {
      lease.queue().yieldToPreviousHolder();
      long limit = LeaseRelease.limitNanos(lease, client.context().time());
      LeaseRelease.await(client, lease, lease.queue().release(lease), limit);
    }
  }

  @Override
  public Optional<OwnRequest> ownRequest() {
    return lease.queue().ownRequest(lease);
  }

  @Override
  public boolean holdAtLeast(Duration minimum) {
    return client.minimumHolds().replace(lease, minimum);
  }

  /** Starts the release. The result awaits it and throws what {@link #close} would. */
  public Runnable beginClose() {
    if (!end.close()) {
      return () -> {};
    }
    TimeSource time = client.context().time();
    long untilNanos = time.nanos() + LeaseRelease.limitNanos(lease, time);
    CompletableFuture<ReleaseOutcome> release = lease.queue().release(lease);
    return () -> LeaseRelease.await(client, lease, release, untilNanos - time.nanos());
  }

  /** Whether the lease has ended, ignoring any suspected suspension. */
  public boolean over() {
    return lease.remainingNanos(client.nanos()) == 0;
  }

  /** Releases the lease without awaiting confirmation. */
  public void release() {
    if (end.close()) {
      MinimumHold.discard(lease);
      var unused = lease.queue().release(lease);
    }
  }

  @Override
  public String toString() {
    return "Lease[" + name() + ", token " + fencingToken() + (isHeld() ? ", held]" : ", over]");
  }
}
