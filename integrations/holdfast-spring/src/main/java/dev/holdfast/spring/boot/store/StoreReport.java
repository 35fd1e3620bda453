package dev.holdfast.spring.boot.store;

import dev.holdfast.LockClient;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.boot.HoldfastProperties;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.Map;
import java.util.Objects;

/** Logs where the auto-configured client keeps its locks. */
public final class StoreReport {

  private static final Logger LOGGER = System.getLogger(StoreReport.class.getName());

  private StoreReport() {}

  public static void connected(
      LockClient client, Store store, StoreOrigin origin, HoldfastProperties properties) {
    String keyPrefix = properties.keyPrefix();
    Map<String, String> options = store.address().options();
    String release = Objects.toString(properties.release(), options.getOrDefault("release", ""));
    Duration lockCache = properties.lockCache();
    if (lockCache == null) {
      lockCache = DurationText.parse("lockCache", options.getOrDefault("lockCache", "0"));
    }
    LOGGER.log(
        Level.INFO,
        "Holdfast keeps locks in {0}, layout {1}, session TTL {2}{3}{4}{5}. The address is from {6}",
        client.location(),
        store.layout(),
        DurationText.of(client.sessionTtl()),
        keyPrefix.isEmpty() ? "" : ", key prefix '" + keyPrefix + "'",
        release.strip().equalsIgnoreCase("async") ? ", asynchronous release" : "",
        lockCache.isZero() ? "" : ", lock cache " + DurationText.of(lockCache),
        origin.address());
  }

  static void unavailable(String warning, StoreUnavailableException outage) {
    LOGGER.log(Level.WARNING, "{0}. {1}", warning, outage.getMessage());
  }

  public static void moving(Store previous) {
    StoreAddress address = previous.address();
    String prefix = address.options().get("prefix");
    LOGGER.log(
        Level.INFO,
        "Holdfast also takes every lock in {0}, with {1}. Remove holdfast.previous-url once no"
            + " instance uses only that store",
        address.withoutSecrets(),
        prefix == null ? "the default prefix" : "prefix=" + prefix);
  }

  public static void disabled() {
    LOGGER.log(Level.INFO, "Holdfast is disabled, so @Locked methods run without locks");
  }
}
