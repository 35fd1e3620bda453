package dev.holdfast.testing.server;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs a program as the user {@code nobody} if the tests run as root, because some servers refuse
 * to run as root.
 *
 * <p>That user owns no files, so the program's folders must be passed to {@link #chown}.
 */
final class UnprivilegedUser {

  private static final String USER = "nobody";
  private static final String GROUP_ID = "65534";

  private UnprivilegedUser() {}

  private static boolean isRoot() throws IOException {
    return Files.getAttribute(Path.of("/proc/self"), "unix:uid").equals(0);
  }

  /** Makes the user the owner of a folder. Has no effect unless this JVM runs as root. */
  static void chown(Path folder) throws IOException {
    if (isRoot()) {
      Files.setOwner(
          folder,
          folder.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName(USER));
    }
  }

  /**
   * Wraps a command to run as the user; returns it unchanged unless this JVM runs as root.
   *
   * <p>Linux's parent-death signal kills the program when this JVM dies. Changing the user clears
   * that setting, so the wrapper sets it again.
   */
  static List<String> command(List<String> command) throws IOException {
    if (!isRoot()) {
      return command;
    }
    List<String> wrapped = new ArrayList<>();
    wrapped.addAll(List.of("setpriv", "--reuid", USER, "--regid", GROUP_ID, "--clear-groups"));
    wrapped.addAll(List.of("--pdeathsig", "KILL"));
    wrapped.addAll(command);
    return wrapped;
  }
}
