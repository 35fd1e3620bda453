package dev.holdfast.engine;

import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Finds the store for a URI scheme among those on the class path. */
final class StoreProviders {

  private StoreProviders() {}

  static LockStoreProvider find(StoreAddress address) {
    TreeSet<String> known = new TreeSet<>();
    for (LockStoreProvider provider : new InstalledProviders()) {
      if (provider.schemes().contains(address.scheme())) {
        return provider;
      }
      known.addAll(provider.schemes());
    }
    String advice =
        advice(known, "redis", "Redis", "dev.holdfast:holdfast-redis")
            + advice(known, "etcd", "etcd", "dev.holdfast:holdfast-etcd")
            + advice(known, "zookeeper", "ZooKeeper", "dev.holdfast:holdfast-zookeeper");
    throw new IllegalArgumentException(
        "There is no store for the scheme '"
            + address.scheme()
            + ":'; "
            + didYouMean(known, address.scheme())
            + "there are stores for "
            + String.join(":, ", known)
            + ":"
            + advice);
  }

  /** For those who write what etcd's own clients want, or have mistyped a scheme. */
  private static String didYouMean(Set<String> known, String written) {
    String meant =
        switch (written) {
          case "http" -> "etcd";
          case "https" -> "etcds";
          case "zk" -> "zookeeper";
          default -> written;
        };
    return Stream.concat(Stream.of(meant), known.stream())
        .filter(scheme -> known.contains(scheme) && isOneTypoAway(meant, scheme))
        .findFirst()
        .map(scheme -> "did you mean " + scheme + "://…? Otherwise, ")
        .orElse("");
  }

  /** Whether one character is missing, added, wrong, or has changed places with the next. */
  private static boolean isOneTypoAway(String written, String meant) {
    int shorter = Math.min(written.length(), meant.length());
    int begin = 0;
    while (begin < shorter && written.charAt(begin) == meant.charAt(begin)) {
      begin++;
    }
    int end = 0;
    while (end < shorter - begin
        && written.charAt(written.length() - 1 - end) == meant.charAt(meant.length() - 1 - end)) {
      end++;
    }
    String wrong = written.substring(begin, written.length() - end);
    String right = meant.substring(begin, meant.length() - end);
    return (wrong.length() <= 1 && right.length() <= 1)
        || (wrong.length() == 2 && new StringBuilder(wrong).reverse().toString().equals(right));
  }

  private static String advice(Set<String> known, String scheme, String store, String module) {
    return known.contains(scheme) ? "" : ". For " + store + " add the dependency " + module;
  }
}
