package dev.holdfast.spring.boot.properties;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;

/** Lists all {@code holdfast.*} properties, and suggests the closest one for a misspelled name. */
final class PropertyNames {

  static final String PREFIX = "holdfast.";

  /** All valid names, without the prefix. If two are equally close to a typo, the first wins. */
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

  private static final String ADDRESS_LIKE_NAMES =
      "(redis\\.)?(uri|address(es)?|hosts?|port|nodes|endpoints?|database)";

  /**
   * A valid name that resembles an invalid one.
   *
   * @param name without the prefix
   * @param distance 0 if only the separators differ, and about 1 if nothing is alike
   */
  record Match(String name, double distance) {

    boolean isClose() {
      return distance <= 0.3;
    }
  }

  private PropertyNames() {}

  /** Returns the closest valid name. The argument must be in lower case and have no prefix. */
  static Match nearest(String name) {
    if (name.matches(ADDRESS_LIKE_NAMES)) {
      // Suggest url, but not as a close match, so that an environment variable with such a name is
      // not reported. Kubernetes sets HOLDFAST_PORT if there is a service named holdfast.
      return new Match("url", 0.5);
    }
    return ALL.stream()
        .map(valid -> new Match(valid, distance(name, valid)))
        .min(Comparator.comparingDouble(Match::distance))
        .orElseThrow();
  }

  /** Returns the name in lower case and without separators. */
  static String normalize(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }

  /**
   * The normalized edit distance. Missing or extra leading words, as in a misplaced property, add
   * only a small penalty.
   */
  private static double distance(String actual, String valid) {
    double best = Double.MAX_VALUE;
    String[] actualParts = actual.split("\\.", -1);
    String[] validWords = valid.split("[.-]", -1);
    for (int surplus = 0; surplus < actualParts.length; surplus++) {
      String a = join(actualParts, surplus);
      for (int missing = 0; missing < validWords.length; missing++) {
        String b = join(validWords, missing);
        double typos = (double) editDistance(a, b) / Math.max(a.length(), b.length());
        best = Math.min(best, typos + 0.15 * surplus + (missing == 0 ? 0 : 0.1));
      }
    }
    return best;
  }

  private static String join(String[] words, int from) {
    return normalize(String.join("", List.of(words).subList(from, words.length)));
  }

  /** The Levenshtein distance. */
  private static int editDistance(String a, String b) {
    int[][] edits = new int[a.length() + 1][b.length() + 1];
    for (int i = 0; i <= a.length(); i++) {
      for (int j = 0; j <= b.length(); j++) {
        edits[i][j] =
            i == 0 || j == 0
                ? i + j
                : Math.min(
                    edits[i - 1][j - 1] + (a.charAt(i - 1) == b.charAt(j - 1) ? 0 : 1),
                    Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
      }
    }
    return edits[a.length()][b.length()];
  }
}
