package dev.holdfast.store.support;

import dev.holdfast.Lease;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** A lease that its user cannot end, because a thread, a call or a multi-lock owns it. */
public interface LeaseView extends Lease {

  /** Completes the sentence "The lease of 'name' …". */
  String howToRelease();

  @Override
  default boolean closeAfter(Duration time) {
    throw refusal();
  }

  @Override
  default boolean holdAtLeast(Duration minimum) {
    throw new UnsupportedOperationException(
        "The minimum hold time of this lease cannot be changed");
  }

  @Override
  default void close() {
    throw refusal();
  }

  @Override
  default CompletableFuture<Void> closeAsync() {
    UnsupportedOperationException refusal = refusal();
    // Most callers ignore the future, and would never learn that the lock is still held.
    String warning =
        ("closeAsync() released nothing. " + refusal.getMessage()).replaceAll("\\p{Cc}", " ");
    System.getLogger(LeaseView.class.getName())
        .log(Level.WARNING, warning, new UnsupportedOperationException(warning));
    return CompletableFuture.failedFuture(refusal);
  }

  private UnsupportedOperationException refusal() {
    return new UnsupportedOperationException("The lease of '" + name() + "' " + howToRelease());
  }
}
