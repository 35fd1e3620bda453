package dev.holdfast.engine;

import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Finds the store for a URI scheme among those on the class path. */
final class StoreProviders {

  private StoreProviders() {}

  /**
   * Returns the provider of an address.
   *
   * @param given the only provider to consider; null to search the class path
   */
  static LockStoreProvider find(StoreAddress address, @Nullable LockStoreProvider given) {
    TreeSet<String> installedSchemes = new TreeSet<>();
    for (LockStoreProvider provider : given == null ? new InstalledProviders() : List.of(given)) {
      if (provider.schemes().contains(address.scheme())) {
        return provider;
      }
      installedSchemes.addAll(provider.schemes());
    }
    String hints =
        dependencyHint(installedSchemes, "redis", "Redis", "dev.holdfast:holdfast-redis")
            + dependencyHint(installedSchemes, "etcd", "etcd", "dev.holdfast:holdfast-etcd")
            + dependencyHint(
                installedSchemes, "zookeeper", "ZooKeeper", "dev.holdfast:holdfast-zookeeper")
            + dependencyHint(
                installedSchemes,
                "postgresql",
                "PostgreSQL, MariaDB and MySQL",
                "dev.holdfast:holdfast-jdbc");
    throw new IllegalArgumentException(
        "There is no store for the scheme '"
            + address.scheme()
            + ":'; "
            + didYouMean(installedSchemes, address.scheme())
            + "there are stores for "
            + String.join(":, ", installedSchemes)
            + ":"
            + hints);
  }

  /**
   * Suggests an installed scheme if the given one is a typo, or is the scheme that the store's own
   * tools use, such as {@code http} for etcd.
   */
  private static String didYouMean(Set<String> installedSchemes, String actual) {
    String intended =
        switch (actual) {
          case "http" -> "etcd";
          case "https" -> "etcds";
          case "zk" -> "zookeeper";
          default -> actual;
        };
    return Stream.concat(Stream.of(intended), installedSchemes.stream())
        .filter(scheme -> installedSchemes.contains(scheme) && isOneTypoAway(intended, scheme))
        .findFirst()
        .map(scheme -> "did you mean " + scheme + "://…? Otherwise, ")
        .orElse("");
  }

  /**
   * Whether the strings differ by at most one insertion, deletion, substitution or transposition.
   */
  private static boolean isOneTypoAway(String actual, String intended) {
    int shorter = Math.min(actual.length(), intended.length());
    int prefixLength = 0;
    while (prefixLength < shorter && actual.charAt(prefixLength) == intended.charAt(prefixLength)) {
      prefixLength++;
    }
    int suffixLength = 0;
    while (suffixLength < shorter - prefixLength
        && actual.charAt(actual.length() - 1 - suffixLength)
            == intended.charAt(intended.length() - 1 - suffixLength)) {
      suffixLength++;
    }
    String actualDiff = actual.substring(prefixLength, actual.length() - suffixLength);
    String intendedDiff = intended.substring(prefixLength, intended.length() - suffixLength);
    return (actualDiff.length() <= 1 && intendedDiff.length() <= 1)
        || (actualDiff.length() == 2
            && new StringBuilder(actualDiff).reverse().toString().equals(intendedDiff));
  }

  private static String dependencyHint(
      Set<String> installedSchemes, String scheme, String store, String module) {
    return installedSchemes.contains(scheme)
        ? ""
        : ". For " + store + " add the dependency " + module;
  }
}
