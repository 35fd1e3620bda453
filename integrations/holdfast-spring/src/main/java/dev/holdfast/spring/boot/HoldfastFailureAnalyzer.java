package dev.holdfast.spring.boot;

import dev.holdfast.LockFailure;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.LockedDeclarationException;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.diagnostics.FailureAnalyzer;
import org.springframework.core.annotation.Order;

/** Explains startup failures caused by Holdfast, and how to fix them. */
@Order(0) // Before Boot's analyzers, which print property values that may contain passwords.
public final class HoldfastFailureAnalyzer implements FailureAnalyzer {

  /** Called by Spring Boot. */
  public HoldfastFailureAnalyzer() {}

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
    if (cause instanceof HoldfastConfigurationException invalid) {
      return new FailureAnalysis(invalid.getMessage(), invalid.action(), invalid);
    }
    if (cause instanceof LockedDeclarationException invalid) {
      return new FailureAnalysis(
          invalid.getMessage(), "Correct the @Locked method as described above.", invalid);
    }
    if (cause instanceof StoreUnavailableException || cause instanceof StoreRefusedException) {
      String store = ((LockFailure) cause).store();
      String fix =
          StoreChoice.storeLabel(store).equals("jdbc")
              ? "Start the database, or correct holdfast.url or spring.datasource.*"
              : "Start the store at " + store + ", or correct holdfast.url or spring.data.redis.*";
      return new FailureAnalysis(
          "The lock store is unavailable: " + cause.getMessage(),
          fix + ". To let the application start without it, set\n\n    holdfast.fail-fast=false",
          cause);
    }
    return null;
  }
}
