package dev.holdfast.cli.tree;

/** Which other processes have received a signal directly from its sender. */
public enum SignalScope {
  /** It was sent to our pid. */
  PID,
  /** It was sent to our process group, as terminals and {@code timeout} do. */
  GROUP,
  /** It was sent to every process, as systemd does. */
  ALL;

  /** Whether this process has received it. */
  public boolean includes(long pid) {
    return this == ALL
        || (this == GROUP
            && ProcessInfo.of(pid)
                .map(ProcessInfo::group)
                .equals(ProcessInfo.of(ProcessHandle.current().pid()).map(ProcessInfo::group)));
  }
}
