package dev.holdfast.spi;

import dev.holdfast.Credentials;
import java.util.concurrent.CompletionStage;

/** Non-blocking access to the application's credentials supplier. Thread-safe. */
@FunctionalInterface
public interface CredentialsSource {

  /**
   * Fetches the current credentials. A store calls this each time it authenticates.
   *
   * @return completes within a bounded time, with the credentials or with a {@link
   *     dev.holdfast.StoreUnavailableException}
   */
  CompletionStage<Credentials> fetch();
}
