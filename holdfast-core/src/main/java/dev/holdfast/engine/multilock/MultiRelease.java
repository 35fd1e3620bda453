package dev.holdfast.engine.multilock;

import dev.holdfast.LockLostException;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.MemberNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/** Combines the outcomes of releasing a multi-lock's member locks concurrently. */
final class MultiRelease {

  /** Keeps a logged stack trace from having an entry for each of a thousand members. */
  private static final int SUPPRESSED_MAX = MemberNames.COMPLETE_MAX - 1;

  private MultiRelease() {}

  /**
   * Runs the given actions, each of which waits for one release. Throws the first {@link
   * LockLostException}, or else the first failure of any kind, with other failures suppressed.
   */
  static void awaitAll(List<Runnable> releaseWaits) {
    List<RuntimeException> failures = new ArrayList<>();
    for (Runnable releaseWait : releaseWaits) {
      try {
        releaseWait.run();
      } catch (RuntimeException failure) {
        failures.add(failure);
      }
    }
    throwMostSevere(failures);
  }

  /** Like {@link #awaitAll}, without blocking. */
  static CompletableFuture<Void> awaitAllAsync(List<CompletableFuture<Void>> releases) {
    List<CompletableFuture<Optional<RuntimeException>>> failures =
        releases.stream()
            .map(release -> release.handle((value, failure) -> asRuntimeException(failure)))
            .toList();
    return CompletableFuture.allOf(failures.toArray(CompletableFuture<?>[]::new))
        .thenRun(() ->
            throwMostSevere(
                failures.stream().flatMap(failure -> Futures.resultOf(failure).stream()).toList()));
  }

  private static Optional<RuntimeException> asRuntimeException(@Nullable Throwable failure) {
    return Optional.ofNullable(failure)
        .map(Futures::cause)
        .map(cause ->
            cause instanceof RuntimeException runtimeFailure
                ? runtimeFailure
                : new CompletionException(cause));
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private static void throwMostSevere(List<RuntimeException> failures) {
    if (failures.isEmpty()) {
      return;
    }
    RuntimeException mostSevere =
        failures.stream()
            .filter(LockLostException.class::isInstance)
            .findFirst()
            .orElse(failures.get(0));
    failures.stream()
        .filter(failure -> failure != mostSevere)
        .limit(SUPPRESSED_MAX)
        .forEach(mostSevere::addSuppressed);
    throw mostSevere;
  }
}
