package dev.holdfast.etcd.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.spi.StoreCheck;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Checks an etcd version against the known bugs that affect locks, as listed in etcd's CHANGELOG
 * directory.
 */
final class VersionCheck {

  private static final Pattern VERSION = Pattern.compile("(\\d{1,4})\\.(\\d{1,4})\\.(\\d{1,4}).*");
  private static final int OLDEST_SUPPORTED_MINOR = 4;
  private static final String REMEDY = "Run 3.4.42, 3.5.28, 3.6.9 or a later release.";

  /**
   * A known bug. {@code fixedIn} lists the first fixed patch release of 3.4, 3.5 and 3.6, in that
   * order; minor versions beyond the end of the list are not affected.
   */
  private record Bug(Status status, String effect, List<Integer> fixedIn) {
    boolean affects(int minor, int patch) {
      return minor - OLDEST_SUPPORTED_MINOR < fixedIn.size()
          && patch < fixedIn.get(minor - OLDEST_SUPPORTED_MINOR);
    }
  }

  /** The most severe first. */
  private static final List<Bug> BUGS =
      List.of(
          new Bug(
              Status.UNSAFE, "lose committed writes or diverge from other members", List.of(22, 6)),
          new Bug(Status.WARNING, "refuse releases at the quota", List.of(20, 7)),
          new Bug(Status.WARNING, "revoke live leases after a leader stalls", List.of(31, 13)),
          new Bug(
              Status.WARNING,
              "lower its revision after a crash during compaction",
              List.of(32, 14)),
          new Bug(Status.WARNING, "confirm the renewal of a revoked lease", List.of(38, 23, 5)),
          new Bug(Status.WARNING, "serve a stale read after a pause", List.of(42, 28, 9)));

  private VersionCheck() {}

  /**
   * Returns the finding for a version: {@code FAILED} if it is too old, and {@code UNKNOWN} if it
   * cannot be parsed.
   */
  static StoreFinding of(String server, String version) {
    StoreCheck check = new StoreCheck("version", server);
    Matcher parts = VERSION.matcher(version);
    if (!parts.matches()) {
      return check.problem(
          Status.UNKNOWN,
          "it reports no recognizable version to this user",
          "Some releases have bugs that allow two holders.",
          REMEDY);
    }
    int major = Integer.parseInt(parts.group(1));
    int minor = Integer.parseInt(parts.group(2));
    int patch = Integer.parseInt(parts.group(3));
    if (major < 3 || (major == 3 && minor < OLDEST_SUPPORTED_MINOR)) {
      return check.problem(
          Status.FAILED,
          "its version is %s; 3.4 or newer is needed".formatted(version),
          "Clients refuse to connect.",
          REMEDY);
    }
    List<Bug> bugs = BUGS.stream().filter(bug -> major == 3 && bug.affects(minor, patch)).toList();
    return bugs.isEmpty()
        ? check.ok("etcd " + version)
        : check.problem(
            bugs.get(0).status(),
            "etcd " + version + " has known bugs",
            bugs.stream()
                .map(Bug::effect)
                .collect(
                    Collectors.joining(
                        "; ", "A server fault can lead to two holders. This release may ", ".")),
            REMEDY);
  }
}
