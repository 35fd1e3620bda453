package dev.holdfast.spring.fence;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * The steps that follow a body, last added first. They act like nested {@code try} blocks, of which
 * a thread's stack could not take one set for each of a thousand locks. Confined to one thread.
 */
final class ExitSteps {

  @FunctionalInterface
  private interface Step {
    /** Returns the failure for the next step; null stands for none. */
    @Nullable Throwable run(@Nullable Throwable failure);
  }

  private final Deque<Step> steps = new ArrayDeque<>();

  /** Adds an action that runs only if nothing has failed. */
  void onReturn(Runnable action) {
    steps.push(failure -> {
      if (failure == null) {
        action.run();
      }
      return failure;
    });
  }

  /** Adds a translation of the failure, if there is one. */
  void onFailure(UnaryOperator<Throwable> translation) {
    steps.push(failure -> failure == null ? null : translation.apply(failure));
  }

  /** Adds an action that always runs. An earlier failure suppresses that of the action. */
  @SuppressWarnings("ReferenceEquality") // An exception cannot suppress itself.
  void always(Runnable action) {
    steps.push(failure -> {
      try {
        action.run();
      } catch (Throwable second) {
        if (failure == null) {
          return second;
        }
        if (second != failure) {
          failure.addSuppressed(second);
        }
      }
      return failure;
    });
  }

  /** Runs the body, which may add steps, and then all steps. */
  @Nullable Object runAfter(FencedMethod.Body body) throws Throwable {
    Object result = null;
    Throwable failure = null;
    try {
      result = body.run();
    } catch (Throwable thrown) {
      failure = thrown;
    }
    failure = runSteps(failure);
    if (failure != null) {
      throw failure;
    }
    return result;
  }

  /** Runs the steps without a body. */
  void run() {
    Throwable failure = runSteps(null);
    if (failure != null) {
      ReflectionUtils.rethrowRuntimeException(failure);
    }
  }

  private @Nullable Throwable runSteps(@Nullable Throwable failure) {
    while (!steps.isEmpty()) {
      try {
        failure = steps.pop().run(failure);
      } catch (Throwable thrown) {
        failure = thrown;
      }
    }
    return failure;
  }
}
