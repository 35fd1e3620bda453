package dev.holdfast.engine.session;

import dev.holdfast.CapacityExceededException;
import dev.holdfast.ClientClosedException;
import dev.holdfast.ClientOverloadedException;
import dev.holdfast.CountDownUnknownException;
import dev.holdfast.HoldfastException;
import dev.holdfast.LatchLostException;
import dev.holdfast.PermitsNotSetException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.LinkageErrors;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Futures;
import org.jspecify.annotations.Nullable;

/** Converts failures of store calls into {@link HoldfastException}s. */
public final class Failures {

  private Failures() {}

  /**
   * Unwraps a failure. An unexpected exception becomes a {@link StoreUnavailableException}, because
   * the call may or may not have taken effect.
   */
  public static HoldfastException of(@Nullable Throwable failure, String store) {
    Throwable cause =
        failure == null
            ? new NullPointerException("The store returned null")
            : Futures.cause(failure);
    if (cause instanceof HoldfastException holdfastFailure) {
      return holdfastFailure;
    }
    var linkage = LinkageErrors.explain(cause, "", store);
    if (linkage.isPresent()) {
      return linkage.get();
    }
    return new StoreUnavailableException(
        "The store " + store + " failed in an unexpected way: " + cause, "", store, cause);
  }

  /**
   * Copies a failure for one caller, with the resource's name and the caller's stack trace. The
   * original comes from a store thread, and may be shared by many callers.
   */
  public static HoldfastException forCaller(HoldfastException failure, ResourceId resource) {
    String name = resource.name();
    String message = messagePrefix(resource) + "': " + failure.getMessage();
    String store = failure.store();
    if (failure instanceof StoreRefusedException) {
      return new StoreRefusedException(message, name, store, failure);
    }
    if (failure instanceof ClientOverloadedException) {
      return new ClientOverloadedException(message, name, store, failure);
    }
    if (failure instanceof ClientClosedException) {
      return new ClientClosedException(message, name, store, failure);
    }
    if (failure instanceof CapacityExceededException) {
      return new CapacityExceededException(message, name, store, failure);
    }
    if (failure instanceof PermitsNotSetException) {
      return new PermitsNotSetException(message, name, store, failure);
    }
    if (failure instanceof LatchLostException) {
      return new LatchLostException(message, name, store, failure);
    }
    if (failure instanceof CountDownUnknownException) {
      return new CountDownUnknownException(message, name, store, failure);
    }
    return new StoreUnavailableException(message, name, store, failure);
  }

  /**
   * The start of a message about a resource, such as {@code Lock 'name}. The caller appends the
   * closing quote.
   */
  public static String messagePrefix(ResourceId resource) {
    return switch (resource.kind()) {
          case LOCK -> "Lock '";
          case SEMAPHORE -> "Semaphore '";
          case LATCH -> "Latch '";
        }
        + resource.name();
  }
}
