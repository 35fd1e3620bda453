package dev.holdfast.cli.run;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * Makes the kernel kill the command when the CLI dies, even by KILL. The util-linux program {@code
 * setpriv --pdeathsig KILL} sets the parent-death signal and then executes the command.
 *
 * <p>Linux sends the signal when the <em>thread</em> that started the child ends. The child must
 * therefore be started by the main thread, which lives until exit. Not covered: the command's own
 * children, set-user-ID programs (for which the kernel clears the signal), and the moment before
 * setpriv has set it.
 */
public final class ParentDeathSignal {

  private ParentDeathSignal() {}

  /** The arguments to prepend to a command; empty if setpriv is unavailable. */
  public static List<String> commandPrefix(Map<String, String> environment) {
    for (String folder : (environment.getOrDefault("PATH", "") + ":/usr/bin").split(":", -1)) {
      Path setpriv = Path.of(folder.isEmpty() ? "." : folder, "setpriv");
      if (Files.isExecutable(setpriv) && !isBusyBox(setpriv)) {
        return List.of(setpriv.toString(), "--pdeathsig", "KILL", "--");
      }
    }
    return List.of();
  }

  /** BusyBox's setpriv does not support this option. */
  private static boolean isBusyBox(Path program) {
    try {
      return program.toRealPath().getFileName().toString().contains("busybox");
    } catch (IOException e) {
      return true;
    }
  }
}
