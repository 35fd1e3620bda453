package dev.holdfast.spring.boot.store;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.springframework.core.env.Environment;

/** Attributes a failure to connect at startup to the settings of the store that caused it. */
public record ConnectFailures(
    Store store, StoreOrigin origin, @Nullable Store previous, Environment environment) {

  /**
   * Connects at once, so that a refusal fails startup. An outage does so only with {@code
   * failFast}.
   *
   * @param connect creates the client; its argument says whether that connects lazily
   * @param warning what to log if startup continues during an outage
   */
  public static LockClient connectEagerly(
      Function<Boolean, LockClient> connect,
      boolean failFast,
      String warning,
      Function<StoreRefusedException, HoldfastConfigurationException> explain) {
    try {
      return connect.apply(false);
    } catch (StoreRefusedException refusal) {
      throw (HoldfastConfigurationException) explain.apply(refusal).initCause(refusal);
    } catch (StoreUnavailableException outage) {
      if (failFast) {
        throw outage;
      }
      StoreReport.unavailable(warning, outage);
      return connect.apply(true);
    }
  }

  public HoldfastConfigurationException invalid(IllegalArgumentException invalid) {
    return new HoldfastConfigurationException(
        "Invalid lock client configuration: " + invalid.getMessage(),
        "Correct the properties holdfast.*, or the address, which is from "
            + origin.address()
            + (previous == null
                ? ""
                : ". The previous store is from " + StoreOrigin.previousUrl(environment).address())
            + ".");
  }

  /** Returns an exception of the same type, with the origin of the failed store attached. */
  public RuntimeException withOrigin(RuntimeException failure) {
    Throwable cause = failure instanceof HoldfastException ? failure : failure.getCause();
    if (!(cause instanceof HoldfastException storeFailure)) {
      return failure;
    }
    if (previous == null || !concerns(storeFailure, previous) || concerns(storeFailure, store)) {
      origin.attachTo(failure);
      return failure;
    }
    RuntimeException result = failure;
    if (failure instanceof HoldfastConfigurationException) {
      // Its advice is about the new store.
      result =
          new HoldfastConfigurationException(
              "Holdfast cannot move its locks. " + cause.getMessage(),
              "Correct holdfast.previous-url, or that store.");
      result.initCause(cause);
    }
    StoreOrigin.previousUrl(environment).attachTo(result);
    return result;
  }

  private static boolean concerns(HoldfastException failure, Store store) {
    return failure.store().equals(store.address().withoutSecrets());
  }
}
