package dev.holdfast.cli.posix;

import dev.holdfast.cli.report.ExitCode;

/**
 * A child process started with {@code posix_spawnp} by {@link Spawn}, and controlled through the C
 * library.
 */
final class NativeChild implements Child {

  private final Libc libc;
  private final int pid;
  private volatile boolean reaped;

  NativeChild(Libc libc, int pid) {
    this.libc = libc;
    this.pid = pid;
  }

  @Override
  public long pid() {
    return pid;
  }

  @Override
  public boolean isAlive() {
    return !reaped;
  }

  @Override
  public void signal(Signal signal) {
    if (!reaped) {
      libc.call("kill", pid, signal.number());
    }
  }

  /**
   * Also reaps any other child that exits, because this process adopts all orphans when it is pid 1
   * of a container.
   */
  @Override
  public int waitFor() {
    int[] status = new int[1];
    int reapedPid;
    do {
      reapedPid = libc.call("waitpid", -1, status, 0);
    } while (reapedPid != pid && reapedPid != -1);
    reaped = true;
    if (reapedPid == -1) {
      return ExitCode.INTERNAL.code();
    }
    int signal = status[0] & 0x7f;
    return signal == 0 ? (status[0] >> 8) & 0xff : ExitCode.ofSignal(signal);
  }
}
