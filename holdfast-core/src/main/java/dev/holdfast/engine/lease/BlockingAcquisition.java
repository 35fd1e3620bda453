package dev.holdfast.engine.lease;

import dev.holdfast.AcquireOutcome;
import dev.holdfast.HoldfastException;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.queue.LocalQueue;
import dev.holdfast.engine.queue.Waiter;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Blocking;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;

/** An acquisition that parks the calling thread, which the granting thread unparks directly. */
public final class BlockingAcquisition extends Acquisition {

  private final Waiter waiter;

  public BlockingAcquisition(LeaseServices client, ResourceId resource, AcquireSpec spec) {
    super(client, resource, spec);
    this.waiter = Waiter.forCurrentThread(spec);
  }

  @Override
  Waiter waiter() {
    return waiter;
  }

  /**
   * Waits for the outcome.
   *
   * @return the waiter, in state {@code GRANTED} or {@code NOT_ACQUIRED}
   * @throws InterruptedException only if interruptible; the request is withdrawn
   */
  public Waiter await(boolean interruptible) throws InterruptedException {
    if (interruptible && !client.closed() && Thread.interrupted()) {
      throw new InterruptedException("Interrupted before acquiring '" + resource.name() + "'");
    }
    LocalQueue queue = enqueue();
    boolean interrupted = park(queue, interruptible);
    if (interrupted) {
      if (interruptible) {
        cancel(queue);
        throw new InterruptedException("Interrupted while waiting for '" + resource.name() + "'");
      }
      Thread.currentThread().interrupt();
    }
    CompletableFuture<?> withdrawal = waiter.pendingWithdrawal();
    if (withdrawal != null) {
      Blocking.await(withdrawal, Rollback.WITHDRAWAL_TIMEOUT_NANOS, client.context().time());
    }
    if (waiter.state() == Waiter.State.GRANTED && !spec.options().atLeast().isZero()) {
      storeMinimumHold(queue, interruptible);
    }
    report();
    HoldfastException failure = waiter.failure();
    if (waiter.state() == Waiter.State.FAILED && failure != null) {
      throw Failures.forCaller(failure, resource);
    }
    return waiter;
  }

  private void storeMinimumHold(LocalQueue queue, boolean interruptible)
      throws InterruptedException {
    CompletableFuture<Optional<HoldfastException>> stored =
        client.minimumHoldWriter().write(waiter.lease());
    Optional<HoldfastException> failure;
    try {
      failure = interruptible ? Blocking.get(stored) : Blocking.join(stored);
      if (interruptible && Thread.interrupted()) {
        throw new InterruptedException("Interrupted while acquiring '" + resource.name() + "'");
      }
    } catch (InterruptedException interrupt) {
      cancel(queue);
      throw interrupt;
    } catch (ExecutionException unexpected) {
      failure = Optional.of(Failures.of(unexpected, client.store()));
    }
    if (failure.isPresent()) {
      Blocking.await(
          rollBack(AcquireOutcome.FAILED),
          Rollback.WITHDRAWAL_TIMEOUT_NANOS,
          client.context().time());
      throw Failures.forCaller(failure.get(), resource);
    }
  }

  /**
   * Parks until the wait ends. Returns whether the thread was interrupted, and clears its interrupt
   * status.
   */
  private boolean park(LocalQueue queue, boolean interruptible) {
    boolean interrupted = false;
    while (waiter.state() == Waiter.State.WAITING) {
      if (Thread.interrupted()) {
        interrupted = true;
        if (interruptible) {
          return true;
        }
      }
      long remaining = remainingNanos();
      if (remaining > 0) {
        waiter.park(remaining);
      } else {
        onDeadline(queue);
      }
    }
    return interrupted;
  }

  private void cancel(LocalQueue queue) {
    report(AcquireOutcome.CANCELLED);
    if (!queue.withdraw(waiter) && waiter.state() == Waiter.State.GRANTED) {
      // The grant raced with the interrupt.
      var _ = rollBack(AcquireOutcome.CANCELLED);
    }
  }
}
