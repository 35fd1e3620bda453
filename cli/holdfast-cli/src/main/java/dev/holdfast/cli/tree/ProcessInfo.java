package dev.holdfast.cli.tree;

import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.Optional;
import java.util.Set;

/**
 * A live process in {@code /proc}.
 *
 * @param startTime clock ticks since boot; distinguishes processes that reuse a pid
 */
record ProcessInfo(long pid, long startTime, long parent, long group) {

  // Fields of /proc/PID/stat, counted from the one after the program name.
  private static final int STATE = 0;
  private static final int PARENT = 1;
  private static final int GROUP = 2;
  private static final int THREADS = 17;
  private static final int START_TIME = 19;

  /**
   * False if {@code /proc} is missing or belongs to a different pid namespace than this process.
   */
  private static final boolean AVAILABLE =
      readFile("/proc/self/stat").startsWith(ProcessHandle.current().pid() + " ");

  static Set<Long> pids() {
    Set<Long> pids = new HashSet<>();
    String[] names = AVAILABLE ? new File("/proc").list() : new String[0];
    if (names == null) {
      throw new IllegalStateException("Cannot list /proc");
    }
    for (String name : names) {
      if (Character.isDigit(name.charAt(0))) {
        pids.add(Long.parseLong(name));
      }
    }
    return pids;
  }

  /**
   * Empty if the process has ended. A zombie counts as ended, because in a container without an
   * init process orphans are never reaped.
   */
  static Optional<ProcessInfo> of(long pid) {
    String stat = AVAILABLE ? readFile("/proc/" + pid + "/stat") : "";
    if (stat.isEmpty()) {
      return Optional.empty();
    }
    String[] fields = stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    // Z is a zombie and X is dead. The state describes only the main thread, which may exit before
    // the others.
    if ("ZX".contains(fields[STATE]) && Long.parseLong(fields[THREADS]) <= 1) {
      return Optional.empty();
    }
    return Optional.of(
        new ProcessInfo(
            pid,
            Long.parseLong(fields[START_TIME]),
            Long.parseLong(fields[PARENT]),
            Long.parseLong(fields[GROUP])));
  }

  boolean isAlive() {
    Optional<ProcessInfo> current = of(pid);
    return current.isPresent() && current.get().startTime == startTime;
  }

  /** A handle for signals; empty if the process has ended, even if its pid is in use again. */
  Optional<ProcessHandle> handle() {
    return ProcessHandle.of(pid).filter(handle -> isAlive());
  }

  boolean hasFile(String file) {
    return new File("/proc/" + pid, file).exists();
  }

  /** Empty if the process has ended or we may not read the file. */
  String read(String file) {
    return readFile("/proc/" + pid + "/" + file);
  }

  private static String readFile(String path) {
    try (InputStream in = new FileInputStream(path)) {
      return new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
    } catch (IOException endedOrDenied) {
      return "";
    }
  }
}
