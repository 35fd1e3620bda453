package dev.holdfast.spring.boot.properties;

import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/** Lists all {@code holdfast.*} properties. */
final class PropertyNames {

  static final String PREFIX = "holdfast.";

  /** All valid names, without the prefix. */
  static final List<String> ALL =
      List.of(
          "enabled",
          "store",
          "url",
          "previous-url",
          "username",
          "password",
          "ssl.bundle",
          "client-name",
          "key-prefix",
          "fail-fast",
          "default-wait",
          "default-release",
          "release",
          "lock-cache",
          "max-backlog",
          "leak-threshold",
          "shutdown-timeout",
          "cancellation-timeout",
          "session.ttl",
          "redis.layout",
          "redis.eviction",
          "redis.longest-ttl",
          "redis.min-replicas",
          "redis.min-replicas-timeout",
          "jdbc.initialize-schema",
          "jdbc.table-prefix",
          "jdbc.timeout",
          "jdbc.connect-timeout",
          "jdbc.listen",
          "jdbc.listen-url",
          "fencing.max-wait",
          "fencing.idle-timeout",
          "fencing.template",
          "spring.order",
          "spring.strict",
          "spring.strict-exempt",
          "spring.warn-on-unproxied",
          "metrics.lock-names",
          "metrics.groups",
          "observations.enabled",
          "test.memory");

  private PropertyNames() {}

  /** Whether a valid name has one of this name's words. */
  static boolean sharesWord(String name) {
    List<String> words = List.of(name.split("[.-]", -1));
    return ALL.stream().flatMap(it -> Stream.of(it.split("[.-]", -1))).anyMatch(words::contains);
  }

  /** Returns the name in lower case and without separators. */
  static String normalize(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }
}
