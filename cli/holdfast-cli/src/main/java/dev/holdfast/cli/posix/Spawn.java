package dev.holdfast.cli.posix;

import com.sun.jna.Memory;
import com.sun.jna.StringArray;
import java.io.File;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The arguments of one {@code posix_spawnp} call. Strings have one character per byte, so that
 * bytes that are not valid text survive. Bit N - 1 of a signal set stands for signal N.
 *
 * @param descriptors maps each of the child's file descriptors to one of this process; the child's
 *     other descriptors are closed
 * @param ignoredSignals signals that are not reset to their default action
 */
record Spawn(
    List<String> command,
    List<String> environment,
    Map<Integer, Integer> descriptors,
    long blockedSignals,
    long ignoredSignals,
    boolean ownProcessGroup) {

  private static final int SETPGROUP = 2;
  private static final int SETSIGDEF = 4;
  private static final int SETSIGMASK = 8;
  private static final int ENOEXEC = 8;
  private static final int SIGSET_WORDS = 16;

  /**
   * Larger than the opaque {@code posix_spawnattr_t} and {@code posix_spawn_file_actions_t} of both
   * glibc and musl.
   */
  private static final int STRUCTURE_BYTES = 1_024;

  /**
   * The child also closes this many descriptors above the highest open one, because other threads
   * may open more before the spawn.
   */
  private static final int DESCRIPTOR_MARGIN = 128;

  /** Starts the process and returns its pid. */
  int start(Libc libc) throws IOException {
    try (Memory actions = new Memory(STRUCTURE_BYTES);
        Memory attributes = new Memory(STRUCTURE_BYTES)) {
      libc.call("posix_spawnattr_init", attributes);
      libc.call("posix_spawnattr_setsigmask", attributes, signalSet(blockedSignals));
      libc.call("posix_spawnattr_setsigdefault", attributes, signalSet(~ignoredSignals));
      int flags = SETSIGDEF | SETSIGMASK | (ownProcessGroup ? SETPGROUP : 0);
      libc.call("posix_spawnattr_setflags", attributes, (short) flags);
      libc.call("posix_spawn_file_actions_init", actions);
      arrangeDescriptors(libc, actions);

      int[] pid = new int[1];
      int error = spawn(libc, pid, actions, attributes, command);
      if (error == ENOEXEC) { // A script without #!, which execvp would pass to the shell.
        List<String> shell = new ArrayList<>(List.of("/bin/sh", "-c", "exec \"$0\" \"$@\""));
        shell.addAll(command);
        error = spawn(libc, pid, actions, attributes, shell);
      }
      libc.call("posix_spawn_file_actions_destroy", actions);
      if (error != 0) {
        throw libc.failure(error);
      }
      return pid[0];
    }
  }

  private int spawn(Libc libc, int[] pid, Memory actions, Memory attributes, List<String> args) {
    StringArray argv = array(args);
    return libc.call(
        "posix_spawnp", pid, argv.getPointer(0), actions, attributes, argv, array(environment));
  }

  /**
   * Adds the actions that map the child's descriptors and close all others, because the JVM does
   * not mark its own descriptors close-on-exec.
   */
  private void arrangeDescriptors(Libc libc, Memory actions) {
    descriptors.forEach((childFd, parentFd) -> {
      if (!childFd.equals(parentFd)) {
        libc.call("posix_spawn_file_actions_adddup2", actions, parentFd, childFd);
      }
    });
    int highest = 0;
    String[] open = new File("/proc/self/fd").list();
    for (String name : open == null ? new String[] {"1024"} : open) {
      highest = Math.max(highest, Integer.parseInt(name));
    }
    for (int descriptor = 0; descriptor <= highest + DESCRIPTOR_MARGIN; descriptor++) {
      if (!descriptors.containsKey(descriptor)) {
        libc.call("posix_spawn_file_actions_addclose", actions, descriptor);
      }
    }
  }

  private static StringArray array(List<String> strings) {
    return new StringArray(strings.toArray(String[]::new), "ISO-8859-1");
  }

  private static long[] signalSet(long signals) {
    long[] set = new long[SIGSET_WORDS];
    set[0] = signals;
    return set;
  }
}
