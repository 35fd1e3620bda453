package dev.holdfast.spring.boot;

import dev.holdfast.LockClient;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.boot.StoreChoice.Store;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Applies {@code holdfast.redis.longest-ttl}, and checks the session TTL against it. */
final class LongestTtl {

  private static final String PROPERTY = "holdfast.redis.longest-ttl";
  private static final String OPTION = "longestTtl";

  private LongestTtl() {}

  /**
   * Replaces the address's option, if the property is set. The in-memory store is left unchanged,
   * because tests substitute it for Redis.
   */
  static Store applyTo(Store store, @Nullable Duration longestTtl) {
    if (longestTtl == null) {
      return store;
    }
    StoreAddress address = StoreChoice.parse(store.url());
    if (store.isRedis()) {
      String url = address.with(Map.of(OPTION, DurationText.of(longestTtl))).withSecrets();
      return new Store(url, store.ssl());
    }
    StoreChoice.rejectIf(
        !longestTtl.isZero() && !address.scheme().equals("memory"),
        PROPERTY,
        store.isApplicationDatabase() ? "holdfast.store=jdbc" : "the store " + address.scheme(),
        StoreChoice.REDIS_ONLY_ADVICE);
    return store;
  }

  /**
   * Closes a client whose every acquisition would be refused. Only the client knows its TTL, which
   * a customizer may have set.
   *
   * @throws HoldfastConfigurationException if the TTL is too long
   */
  static void check(LockClient client, Store store, boolean fromProperty) {
    // Plain locks and Redlock have always started with such an address, which suffices for queries.
    boolean checked =
        store.isRedis()
            && (fromProperty
                || !StoreChoice.parse(store.url()).scheme().matches("redlock.*|.*-plain"));
    String option = checked ? StoreChoice.parse(store.url()).options().get(OPTION) : null;
    Duration longestTtl = option == null ? Duration.ZERO : DurationText.parse(OPTION, option);
    if (!longestTtl.isZero() && client.sessionTtl().compareTo(longestTtl) > 0) {
      client.close();
      String setting = fromProperty ? PROPERTY : OPTION;
      throw new HoldfastConfigurationException(
          "The session TTL of %s exceeds %s=%s."
              .formatted(DurationText.of(client.sessionTtl()), setting, option),
          "Lower holdfast.session.ttl, or set %s in every client to the longest TTL of any client."
              .formatted(setting));
    }
  }
}
