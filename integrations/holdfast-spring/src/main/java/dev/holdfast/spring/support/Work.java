package dev.holdfast.spring.support;

import org.jspecify.annotations.Nullable;

/** The application's work under a lock, including its transaction advice. */
@FunctionalInterface
public interface Work {
  @Nullable Object run() throws Throwable;
}
