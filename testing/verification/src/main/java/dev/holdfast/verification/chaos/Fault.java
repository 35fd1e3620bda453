package dev.holdfast.verification.chaos;

import dev.holdfast.testing.server.RedisErrorException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * A fault as a sequence of steps. Waiting steps are polled, so one thread can drive several faults
 * at once. For that thread only.
 */
final class Fault {

  private static final Duration WAIT_MAX = Duration.ofMinutes(2);

  /** Something that must happen did not. */
  static final class TimedOut extends RuntimeException {
    private static final long serialVersionUID = 1L;

    TimedOut(String what, @Nullable Throwable cause) {
      super("Timed out waiting for " + what, cause);
    }
  }

  @FunctionalInterface
  private interface Step {
    boolean isDone(Duration elapsed);
  }

  private final Deque<Step> steps = new ArrayDeque<>();
  private final List<Runnable> cleanups = new ArrayList<>();
  private long stepNanos = System.nanoTime();
  private boolean missed;

  Fault run(Runnable action) {
    steps.add(
        elapsed -> {
          action.run();
          return true;
        });
    return this;
  }

  Fault delay(Duration time) {
    steps.add(elapsed -> elapsed.compareTo(time) >= 0);
    return this;
  }

  /** Begins something, and undoes it after a time. */
  Fault lasting(Duration time, Runnable begin, Runnable undo) {
    return run(begin).delay(time).run(undo);
  }

  /** Waits for something that must happen; if it does not, the run fails. */
  Fault await(String what, BooleanSupplier condition) {
    steps.add(
        elapsed -> {
          if (elapsed.compareTo(WAIT_MAX) < 0) {
            return holds(condition);
          }
          try {
            if (condition.getAsBoolean()) {
              return true;
            }
          } catch (RuntimeException e) {
            throw new TimedOut(what, e);
          }
          throw new TimedOut(what, null);
        });
    return this;
  }

  /** Waits for something that may not happen; then the fault has missed, and ends there. */
  Fault orMiss(Duration waitMax, BooleanSupplier condition) {
    steps.add(
        elapsed -> {
          boolean done = holds(condition);
          missed = !done && elapsed.compareTo(waitMax) >= 0;
          return done;
        });
    return this;
  }

  /** Adds an action that runs last, also after a miss. */
  Fault cleanup(Runnable action) {
    cleanups.add(action);
    return this;
  }

  /** Runs the steps that are due; returns true once, when the fault is over. */
  boolean advance() {
    while (!steps.isEmpty()
        && steps.getFirst().isDone(Duration.ofNanos(System.nanoTime() - stepNanos))) {
      steps.removeFirst();
      stepNanos = System.nanoTime();
    }
    if (!missed && !steps.isEmpty()) {
      return false;
    }
    cleanups.forEach(Runnable::run);
    return true;
  }

  boolean missed() {
    return missed;
  }

  /** Evaluates a condition on servers that may be starting or electing; an error means no. */
  static boolean holds(BooleanSupplier condition) {
    try {
      return condition.getAsBoolean();
    } catch (UncheckedIOException | RedisErrorException | IllegalStateException notYet) {
      return false;
    }
  }
}
