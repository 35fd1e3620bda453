package dev.holdfast.engine;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.StoreAddress;
import java.util.function.Supplier;

/** Marks the errors that the previous store of a move causes while a client connects. */
final class PreviousStoreErrors {
  private PreviousStoreErrors() {}

  /** Runs a step that validates the previous store's address. */
  static <T> T validating(Supplier<T> step) {
    try {
      return step.get();
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "The previous store's address is invalid: " + invalid.getMessage(), invalid);
    }
  }

  /** Keeps the type and the cause, which callers inspect. */
  static HoldfastException mark(
      HoldfastException failure, StoreAddress previous, StoreAddress next) {
    String store = failure.store();
    if (!store.equals(previous.withoutSecrets()) || store.equals(next.withoutSecrets())) {
      return failure;
    }
    String message = failure.getMessage() + ". This is the previous store";
    if (failure instanceof StoreRefusedException) {
      message += ", whose login and certificates come only from its own address";
      return new StoreRefusedException(message, failure.lockName(), store, failure.getCause());
    }
    return failure instanceof StoreUnavailableException
        ? new StoreUnavailableException(message, failure.lockName(), store, failure.getCause())
        : failure;
  }
}
