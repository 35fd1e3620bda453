package dev.holdfast.tck.steps;

import dev.holdfast.tck.fixture.TestSession;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Disturbs the server call at one position within an operation. */
final class Step {

  private final int position;
  private final StepFault fault;

  // Guarded by this.
  private int callsLeft;
  private boolean reached;
  private Runnable action = () -> {};

  Step(int position, StepFault fault) {
    this.position = position;
    this.fault = fault;
  }

  /** Runs an operation, in which this step gets its fault. */
  <T> T disturb(Supplier<T> operation) {
    arm(position, () -> {});
    return runArmed(operation);
  }

  /**
   * Runs {@code other} just before this step of the operation, or after an operation that has fewer
   * steps. Returns both results, in the order of the parameters.
   */
  <T> List<T> interleave(Supplier<T> operation, Supplier<T> other) {
    CompletableFuture<Boolean> start = new CompletableFuture<>();
    CompletableFuture<T> second = start.thenApply(started -> other.get());
    arm(position, () -> start.complete(true));
    T first = runArmed(operation);
    start.complete(true);
    return List.of(first, TestSession.await(second));
  }

  private <T> T runArmed(Supplier<T> operation) {
    try {
      return operation.get();
    } finally {
      arm(0, () -> {});
    }
  }

  private synchronized void arm(int calls, Runnable beforeStep) {
    callsLeft = calls;
    action = beforeStep;
  }

  synchronized StepFault onCall() {
    if (--callsLeft != 0) {
      return StepFault.NONE;
    }
    reached = true;
    action.run();
    return fault;
  }

  synchronized boolean wasReached() {
    return reached;
  }

  @Override
  public String toString() {
    return "step " + position + " with the fault " + fault;
  }
}
