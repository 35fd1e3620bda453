package dev.holdfast.spring.intercept;

import dev.holdfast.Lease;
import dev.holdfast.spring.held.LockedCall;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A bean of this type observes each wait for a lock or permit. */
@FunctionalInterface
public interface WaitObserver {

  /** The Reactor context key of Micrometer's current observation. */
  String OBSERVATION_KEY = "micrometer.observation";

  /**
   * Called when a wait begins.
   *
   * @param outcome fails with a {@code LockNotAcquiredException} if the lock stays busy
   * @param parent the observation in the subscriber's context; null for that of the thread
   * @return a future that completes like {@code outcome}, after the observation has ended
   */
  CompletableFuture<Lease> observe(
      LockedCall call, CompletableFuture<Lease> outcome, @Nullable Object parent);
}
