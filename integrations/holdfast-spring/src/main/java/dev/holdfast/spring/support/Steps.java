package dev.holdfast.spring.support;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/** Runs cleanup steps even if one fails. Closing it throws the first failure. */
public final class Steps implements AutoCloseable {
  private @Nullable Throwable first;

  @SuppressWarnings("ReferenceEquality") // An exception cannot suppress itself.
  public void run(Runnable step) {
    try {
      step.run();
    } catch (RuntimeException | Error failure) {
      if (first == null) {
        first = failure;
      } else if (first != failure) {
        first.addSuppressed(failure);
      }
    }
  }

  @Override
  public void close() {
    if (first != null) {
      ReflectionUtils.rethrowRuntimeException(first);
    }
  }
}
