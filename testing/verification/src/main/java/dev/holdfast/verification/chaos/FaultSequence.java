package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.RedisErrorException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A fault as a sequence of steps. Waiting steps are polled, so one thread can drive several faults
 * at once. Confined to that thread.
 */
final class FaultSequence {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  /** A required condition did not become true in time. */
  static final class StepTimeoutException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    StepTimeoutException(String description, @Nullable Throwable cause) {
      super("Timed out waiting for " + description, cause);
    }
  }

  @FunctionalInterface
  private interface Step {
    boolean isDone(Duration elapsed);
  }

  private final Deque<Step> steps = new ArrayDeque<>();
  private final List<Runnable> cleanups = new ArrayList<>();
  private long stepStartNanos = System.nanoTime();
  private boolean skipped;

  FaultSequence run(Runnable action) {
    steps.add(elapsed -> {
      action.run();
      return true;
    });
    return this;
  }

  FaultSequence delay(Duration duration) {
    steps.add(elapsed -> elapsed.compareTo(duration) >= 0);
    return this;
  }

  /** Applies an action, and undoes it after the duration. */
  FaultSequence applyFor(Duration duration, Runnable begin, Runnable undo) {
    return run(begin).delay(duration).run(undo);
  }

  /** Waits for a required condition; a timeout fails the run. */
  FaultSequence await(String description, BooleanSupplier condition) {
    steps.add(elapsed -> {
      if (elapsed.compareTo(TIMEOUT) < 0) {
        return evaluate(condition);
      }
      try {
        if (condition.getAsBoolean()) {
          return true;
        }
      } catch (RuntimeException e) {
        throw new StepTimeoutException(description, e);
      }
      throw new StepTimeoutException(description, null);
    });
    return this;
  }

  /** Waits until a worker has completed another lease; a timeout fails the run. */
  FaultSequence awaitProgress(WorkerSlot slot) {
    AtomicLong before = new AtomicLong();
    return run(() -> before.set(slot.stats().leases()))
        .await(slot.name() + " to complete a lease", () -> slot.stats().leases() > before.get());
  }

  /** Waits for an optional condition; a timeout skips the rest of the fault. */
  FaultSequence awaitOrSkip(Duration timeout, BooleanSupplier condition) {
    steps.add(elapsed -> {
      boolean done = evaluate(condition);
      skipped = !done && elapsed.compareTo(timeout) >= 0;
      return done;
    });
    return this;
  }

  /** Adds an action that runs last, even if the fault is skipped. */
  FaultSequence cleanup(Runnable action) {
    cleanups.add(action);
    return this;
  }

  /**
   * Runs steps until one has to wait. Returns true when the fault has finished or was skipped, and
   * must not be called after that.
   */
  boolean advance() {
    while (!steps.isEmpty()
        && steps.getFirst().isDone(Duration.ofNanos(System.nanoTime() - stepStartNanos))) {
      steps.removeFirst();
      stepStartNanos = System.nanoTime();
    }
    if (!skipped && !steps.isEmpty()) {
      return false;
    }
    cleanUp();
    return true;
  }

  /** Runs the cleanup actions, also of a fault that has not finished. */
  void cleanUp() {
    cleanups.forEach(Runnable::run);
  }

  boolean skipped() {
    return skipped;
  }

  /**
   * Evaluates a condition on servers that may be starting or electing a leader; an error counts as
   * false.
   */
  static boolean evaluate(BooleanSupplier condition) {
    try {
      return condition.getAsBoolean();
    } catch (UncheckedIOException | RedisErrorException | IllegalStateException notYet) {
      return false;
    }
  }
}
