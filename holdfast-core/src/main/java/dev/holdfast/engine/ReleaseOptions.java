package dev.holdfast.engine;

import dev.holdfast.engine.queue.GrantCache;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreAddress;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;

/**
 * The address options that save round trips on release. The engine implements them for all stores,
 * so a store never sees them.
 *
 * @param async whether callers return before the store has confirmed a release
 * @param lockCache how long the client keeps a lock in the store after its release, by default;
 *     zero disables caching
 */
record ReleaseOptions(boolean async, Duration lockCache) {

  private static final String RELEASE = "release";
  private static final String LOCK_CACHE = "lockCache";
  static final ReleaseOptions DEFAULTS = new ReleaseOptions(false, Duration.ZERO);

  static ReleaseOptions of(StoreAddress address) {
    String release = address.options().getOrDefault(RELEASE, "sync");
    boolean async =
        switch (release.strip().toLowerCase(Locale.ROOT)) {
          case "async" -> true;
          case "sync" -> false;
          default ->
              throw new IllegalArgumentException(
                  RELEASE + "=" + release + " is not one of sync, async");
        };
    Duration lockCache =
        DurationText.parse(LOCK_CACHE, address.options().getOrDefault(LOCK_CACHE, "0"));
    return new ReleaseOptions(async, GrantCache.checkedTime(lockCache));
  }

  /** The address without these options. */
  static StoreAddress removeFrom(StoreAddress address) {
    Map<String, String> rest = new LinkedHashMap<>(address.options());
    rest.remove(RELEASE);
    rest.remove(LOCK_CACHE);
    return new StoreAddress(
        address.scheme(),
        address.user(),
        address.password(),
        address.hosts(),
        address.path(),
        rest);
  }
}
