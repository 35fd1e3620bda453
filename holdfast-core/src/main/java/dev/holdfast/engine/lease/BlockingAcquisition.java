package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockKind;
import dev.holdfast.engine.flight.AcquireEvent;
import dev.holdfast.engine.flight.Flight;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.time.Blocking;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;

/** One blocking attempt of the calling thread to get a lease. */
public final class BlockingAcquisition {

  private final LeaseServices client;
  private final ResourceId resource;
  private final AcquireSpec spec;
  private final TimeSource time;
  private final long startNanos;
  private final @Nullable AcquireEvent event = Flight.acquireBegins();

  public BlockingAcquisition(LeaseServices client, ResourceId resource, AcquireSpec spec) {
    this.client = client;
    this.resource = resource;
    this.spec = spec;
    this.time = client.context().time();
    this.startNanos = time.nanos();
  }

  /**
   * Waits.
   *
   * @return the ended waiter: given, or not acquired
   * @throws InterruptedException only when interruptible; nothing remains then
   * @throws HoldfastException if it failed
   */
  public Waiter await(boolean interruptible) throws InterruptedException {
    client.checkOpen(resource);
    if (interruptible && Thread.interrupted()) {
      throw new InterruptedException("Interrupted before asking for '" + resource.name() + "'");
    }
    Waiter waiter = Waiter.parking(spec);
    LocalQueue queue = client.enter(resource, waiter);
    boolean interrupted = park(waiter, queue, interruptible);
    if (interrupted) {
      if (interruptible) {
        giveUp(waiter, queue);
        throw new InterruptedException("Interrupted while waiting for '" + resource.name() + "'");
      }
      Thread.currentThread().interrupt();
    }
    CompletableFuture<?> withdrawal = waiter.pendingWithdrawal();
    if (withdrawal != null) {
      Blocking.await(withdrawal, Rollback.WITHDRAWAL_NANOS, time);
    }
    if (waiter.state() == Waiter.State.GIVEN && !spec.atLeast().isZero()) {
      storeMinimum(waiter, queue, interruptible);
    }
    tell(outcome(waiter));
    HoldfastException failure = waiter.failure();
    if (waiter.state() == Waiter.State.FAILED && failure != null) {
      throw Failures.forCaller(failure, resource);
    }
    return waiter;
  }

  private void storeMinimum(Waiter waiter, LocalQueue queue, boolean interruptible)
      throws InterruptedException {
    CompletableFuture<Optional<HoldfastException>> stored =
        client.minimumHolds().store(waiter.lease());
    Optional<HoldfastException> failure;
    try {
      failure = interruptible ? stored.get() : stored.join();
      if (interruptible && Thread.interrupted()) {
        throw new InterruptedException("Interrupted while acquiring '" + resource.name() + "'");
      }
    } catch (InterruptedException interrupt) {
      giveUp(waiter, queue);
      throw interrupt;
    } catch (ExecutionException unexpected) {
      failure = Optional.of(Failures.of(unexpected, client.store()));
    }
    if (failure.isPresent()) {
      Blocking.await(Rollback.release(waiter.lease()), Rollback.WITHDRAWAL_NANOS, time);
      tell(AcquireOutcome.FAILED);
      throw Failures.forCaller(failure.get(), resource);
    }
  }

  /** Returns whether the thread was interrupted; the flag is cleared then. */
  private boolean park(Waiter waiter, LocalQueue queue, boolean interruptible) {
    boolean interrupted = false;
    boolean inGrace = !spec.mayWait();
    long grace = client.graceNanos();
    long untilNanos = spec.mayWait() ? spec.deadlineNanos() : startNanos + grace;
    while (waiter.state() == Waiter.State.WAITING) {
      if (Thread.interrupted()) {
        interrupted = true;
        if (interruptible) {
          return true;
        }
      }
      long remaining = untilNanos - time.nanos();
      if (remaining > 0) {
        waiter.park(remaining);
      } else if (inGrace) {
        queue.fail(waiter);
      } else if (!queue.waitOver(waiter)) {
        inGrace = true;
        untilNanos += grace;
      }
    }
    return interrupted;
  }

  private void giveUp(Waiter waiter, LocalQueue queue) {
    tell(AcquireOutcome.CANCELLED);
    if (queue.withdraw(waiter) || waiter.state() != Waiter.State.GIVEN) {
      return;
    }
    // The grant crossed the interrupt. Nobody waits for the store to confirm that it is returned.
    PendingAcquisition.giveBack(waiter.lease());
  }

  private static AcquireOutcome outcome(Waiter waiter) {
    return switch (waiter.state()) {
      case GIVEN -> waiter.local() ? AcquireOutcome.LOCAL : AcquireOutcome.STORE;
      case NOT_ACQUIRED -> AcquireOutcome.NOT_ACQUIRED;
      case WITHDRAWN -> AcquireOutcome.CANCELLED;
      case FAILED, WAITING -> AcquireOutcome.FAILED;
    };
  }

  private void tell(AcquireOutcome outcome) {
    tell(client, resource, outcome, startNanos, event);
  }

  static void tell(
      LeaseServices client,
      ResourceId resource,
      AcquireOutcome outcome,
      long startNanos,
      @Nullable AcquireEvent event) {
    LockKind kind = resource.kind().shown();
    Flight.acquireEnds(event, kind, resource.name(), outcome);
    Duration waited = Duration.ofNanos(client.context().time().nanos() - startNanos);
    client
        .context()
        .callbacks()
        .tell(listener -> listener.onAcquire(kind, resource.name(), outcome, waited));
  }

  static @Nullable HoldfastException failureOf(Waiter waiter, ResourceId resource) {
    HoldfastException failure = waiter.failure();
    return failure == null ? null : Failures.forCaller(failure, resource);
  }
}
