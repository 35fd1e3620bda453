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

  private static final String FAIL_FAST_ADVICE =
      "\n\nTo let the application start without the store, set\n\n    holdfast.fail-fast=false";

  @Override
  public @Nullable FailureAnalysis analyze(Throwable failure) {
    String origin = StoreOrigin.adviceOf(failure).map(advice -> "\n\n" + advice).orElse("");
    return switch (failure) {
      case HoldfastConfigurationException invalid ->
          new FailureAnalysis(invalid.getMessage(), invalid.action() + origin, invalid);
      case LockedDeclarationException invalid ->
          new FailureAnalysis(
              invalid.getMessage(), "Correct the @Locked method as described above.", invalid);
      case StoreRefusedException refusal ->
          new FailureAnalysis(
              "The lock store refused the client: " + refusal.getMessage(),
              "Correct the store or the connection settings, as described above." + origin,
              refusal);
      case StoreUnavailableException outage ->
          // Without an origin, the application made the call itself, and fail-fast has no effect.
          new FailureAnalysis(
              "The lock store is unavailable: " + outage.getMessage(),
              "Start the store, or correct its address."
                  + (origin.isEmpty() ? "" : origin + FAIL_FAST_ADVICE),
              outage);
      default -> failure.getCause() == null ? null : analyze(failure.getCause());
    };
  }
}
