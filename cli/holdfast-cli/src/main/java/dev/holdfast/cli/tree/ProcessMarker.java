package dev.holdfast.cli.tree;

import java.io.IOException;
import java.lang.ProcessBuilder.Redirect;
import java.security.SecureRandom;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A random number that a command's descendants inherit, which identifies them after their parent
 * has ended.
 *
 * <p>The number is passed in two ways, because either copy can be lost. The first is an environment
 * variable, which {@code env -i} removes and some programs overwrite with a process title. The
 * second is the soft {@code RLIMIT_LOCKS} resource limit, which Linux does not enforce; a nested
 * {@code holdfast run} overwrites it.
 *
 * @param id the random number
 * @param cliStartTime the start time of the CLI in clock ticks since boot; older processes need not
 *     be examined
 */
public record ProcessMarker(long id, long cliStartTime) {

  private static final String PREFIX = "HOLDFAST_RUN_";
  private static final long PROBE_SECONDS = 10;

  /** Creates a marker for one {@code holdfast run}. */
  public static ProcessMarker create() {
    return new ProcessMarker(
        new SecureRandom().nextLong(1L << 61, 1L << 62),
        ProcessInfo.of(ProcessHandle.current().pid()).map(ProcessInfo::startTime).orElse(0L));
  }

  /** The name of the environment variable; {@code watchdog.sh} searches for it too. */
  public String variable() {
    return PREFIX + id;
  }

  /** The value of the environment variable: the CLI's pid. */
  public String value() {
    return Long.toString(ProcessHandle.current().pid());
  }

  /**
   * Whether the environment has a marker inherited from the {@code holdfast run} process with this
   * pid.
   */
  public static boolean isEnclosingRun(long pid, Map<String, String> environment) {
    return environment.entrySet().stream()
        .anyMatch(it -> it.getKey().startsWith(PREFIX) && it.getValue().equals(Long.toString(pid)));
  }

  /**
   * Returns a command prefix that stores the number in {@code RLIMIT_LOCKS}; empty if this system
   * does not allow it.
   */
  public List<String> commandPrefix() throws InterruptedException {
    List<String> prefix = List.of(UtilLinux.path("prlimit"), "--locks=" + id + ":", "--");
    ProcessBuilder builder = new ProcessBuilder("/bin/sh", "-c", ":");
    builder.command().addAll(0, prefix);
    try {
      Process probe = builder.redirectError(Redirect.DISCARD).start();
      boolean works = probe.waitFor(PROBE_SECONDS, TimeUnit.SECONDS) && probe.exitValue() == 0;
      probe.destroyForcibly();
      return works ? prefix : List.of();
    } catch (IOException notInstalled) {
      return List.of();
    }
  }

  boolean isPresentIn(ProcessInfo process) {
    return process.read("limits").contains(" " + id + " ")
        || ("\0" + process.read("environ")).contains("\0" + variable() + "=");
  }
}
