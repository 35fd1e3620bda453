package dev.holdfast.spring.boot;

import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.boot.StoreChoice.Store;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;

/** Logs where the auto-configured client keeps its locks. */
final class StoreReport {

  private static final Logger LOGGER = System.getLogger(StoreReport.class.getName());

  private StoreReport() {}

  static void connected(LockClient client, Store store) {
    LOGGER.log(
        Level.INFO,
        "Holdfast keeps locks in {0}, layout {1}, session TTL {2}",
        client.store(),
        store.layout(),
        DurationText.of(client.sessionTtl()));
  }

  static void defaultedToLocalhost(Store store) {
    LOGGER.log(
        Level.WARNING,
        "No host is configured for the lock store, so Holdfast uses localhost ({0}), which"
            + " instances on other hosts do not share. Name the host in holdfast.url or"
            + " spring.data.redis.host; spring.redis.* and Redisson''s settings do not apply.",
        StoreChoice.parse(store.url()));
  }

  static void disabled() {
    LOGGER.log(Level.INFO, "Holdfast is disabled, so @Locked methods run without locks");
  }
}
