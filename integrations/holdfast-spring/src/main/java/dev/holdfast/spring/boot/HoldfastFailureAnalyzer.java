package dev.holdfast.spring.boot;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.boot.store.StoreOrigin;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.annotation.Order;

/** Explains startup failures caused by Holdfast, and how to fix them. */
@Order(0) // Before Boot's analyzers, which print property values that may contain passwords.
final class HoldfastFailureAnalyzer implements FailureAnalyzer {

  @Override
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      FailureAnalysis analysis = analyzeCause(cause);
      if (analysis != null) {
        return analysis;
      }
    }
    return null;
  }

  private static @Nullable FailureAnalysis analyzeCause(Throwable cause) {
    String origin = StoreOrigin.adviceOf(cause).map(advice -> "\n\n" + advice).orElse("");
    if (cause instanceof HoldfastConfigurationException invalid) {
      return new FailureAnalysis(invalid.getMessage(), invalid.action() + origin, invalid);
    }
    if (cause instanceof LockedDeclarationException invalid) {
      return new FailureAnalysis(
          invalid.getMessage(), "Correct the @Locked method as described above.", invalid);
    }
    if (cause instanceof StoreRefusedException) {
      return new FailureAnalysis(
          "The lock store refused the client: " + cause.getMessage(),
          "Correct the store or the connection settings, as described above." + origin,
          cause);
    }
    if (cause instanceof StoreUnavailableException) {
      // Without an origin, the application made the call itself, and fail-fast has no effect on it.
      String failFast =
          origin.isEmpty()
              ? ""
              : "\n\nTo let the application start without the store, set\n\n    holdfast.fail-fast=false";
      return new FailureAnalysis(
          "The lock store is unavailable: " + cause.getMessage(),
          "Start the store, or correct its address." + origin + failFast,
          cause);
    }
    return null;
  }
}
