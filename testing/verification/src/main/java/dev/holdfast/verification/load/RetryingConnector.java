package dev.holdfast.verification.load;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;

/** Connects the clients of a {@link MeasuredJvm}. */
public final class RetryingConnector {

  private static final int ATTEMPTS = 5;

  private RetryingConnector() {}

  /**
   * Connects with default settings. On a busy machine, loading the driver's classes can outlast the
   * connect timeout of the first attempts.
   */
  public static LockClient connect(String uri) {
    for (int attempt = 1; ; attempt++) {
      try {
        return LockClient.connect(uri);
      } catch (StoreUnavailableException e) {
        if (attempt == ATTEMPTS) {
          throw e;
        }
      }
    }
  }
}
