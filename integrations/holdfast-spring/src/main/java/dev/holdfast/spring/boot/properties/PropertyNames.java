package dev.holdfast.spring.boot.properties;

import java.util.List;
import java.util.Locale;
import java.util.stream.IntStream;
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

  /** Whether the name shares a word with a valid one, or is a misspelling of one. */
  static boolean resemblesAny(String name) {
    List<String> words = List.of(name.split("[.-]", -1));
    return ALL.stream()
        .anyMatch(valid ->
            isMisspelling(name, valid)
                || Stream.of(valid.split("[.-]", -1)).anyMatch(words::contains));
  }

  /** Whether the Levenshtein distance is at most a quarter of the valid name's length. */
  static boolean isMisspelling(String name, String valid) {
    String target = normalize(valid);
    int[] edits = IntStream.rangeClosed(0, target.length()).toArray();
    for (char letter : normalize(name).toCharArray()) {
      int[] before = edits.clone();
      edits[0]++;
      for (int i = 1; i < edits.length; i++) {
        int replaced = before[i - 1] + (letter == target.charAt(i - 1) ? 0 : 1);
        edits[i] = Math.min(replaced, Math.min(before[i], edits[i - 1]) + 1);
      }
    }
    return edits[target.length()] <= target.length() / 4;
  }

  /** Returns the name in lower case and without separators. */
  static String normalize(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }
}
