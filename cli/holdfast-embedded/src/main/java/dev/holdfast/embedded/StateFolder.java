package dev.holdfast.embedded;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Locates and prepares the state folder of the embedded Redis, which all commands of one user on
 * one machine share.
 *
 * <p>All commands must resolve the same folder, or they would not exclude each other. The default
 * path therefore prefers values that are identical in terminals, cron jobs and services: the home
 * directory in the user database, and the kernel's host name. {@code $HOME} and {@code $HOSTNAME}
 * are used only if those are unavailable, or if the user cannot write to that directory. {@code
 * XDG_RUNTIME_DIR} is not used, because it may be unset, and is deleted at the last logout even if
 * a command is still running. The host name is included because a home directory may be mounted on
 * several machines.
 */
final class StateFolder {

  /** Overrides the folder, so that one user can have several independent servers, as in tests. */
  static final String OVERRIDE_VARIABLE = "HOLDFAST_STATE_DIR";

  private static final Set<PosixFilePermission> OWNER_ONLY =
      PosixFilePermissions.fromString("rwx------");

  private StateFolder() {}

  static Path find(Map<String, String> environment, String userHomeProperty) {
    @Nullable String override = environment.get(OVERRIDE_VARIABLE);
    if (override != null && !override.isBlank()) {
      return Path.of(override).toAbsolutePath();
    }
    String base = homeDirectory(environment, userHomeProperty);
    if (base.isEmpty()) {
      throw new EmbeddedRedisException(
          "The embedded Redis needs a state directory, but this user has no home"
              + " directory. Set "
              + OVERRIDE_VARIABLE
              + " to a directory that you own.",
          null);
    }
    return Path.of(base, ".cache", "holdfast", "shared-redis-" + machineName(environment));
  }

  /** The home directory; empty if the user has none. */
  static String homeDirectory(Map<String, String> environment, String userHomeProperty) {
    String variable = environment.getOrDefault("HOME", "");
    // Java reports "?" for a user who is not in the user database.
    if (userHomeProperty.isEmpty() || userHomeProperty.equals("?")) {
      return variable;
    }
    return cannotHoldState(userHomeProperty)
            && variable.startsWith("/")
            && Files.isWritable(Path.of(variable))
        ? variable
        : userHomeProperty;
  }

  /**
   * Whether a home, such as {@code /nonexistent}, is known to have no state and cannot get any.
   * State that is only read-only or unreadable may be in use by commands outside of a sandbox.
   */
  private static boolean cannotHoldState(String home) {
    Path cache = Path.of(home, ".cache", "holdfast").toAbsolutePath();
    Path existing = cache;
    while (existing != null && Files.notExists(existing)) {
      existing = existing.getParent();
    }
    return existing != null && !existing.equals(cache) && !Files.isWritable(existing);
  }

  private static String machineName(Map<String, String> environment) {
    try {
      return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
    } catch (IOException e) {
      return environment.getOrDefault("HOSTNAME", "local").replace('/', '_');
    }
  }

  /** Creates the folder if necessary, and restricts access to its owner. */
  static void prepare(Path folder) throws IOException {
    FileAttribute<?> ownerOnly = PosixFilePermissions.asFileAttribute(OWNER_ONLY);
    Files.createDirectories(folder, ownerOnly);
    PosixFileAttributeView view =
        Files.getFileAttributeView(folder, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
    if (!view.readAttributes().permissions().equals(OWNER_ONLY)) {
      view.setPermissions(OWNER_ONLY); // Fails if another user owns the folder.
    }
  }
}
