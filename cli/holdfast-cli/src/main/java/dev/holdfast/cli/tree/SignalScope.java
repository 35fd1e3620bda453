package dev.holdfast.cli.tree;

/** Which other processes have received a signal directly from its sender. */
public enum SignalScope {
  /** The signal was sent only to our pid. */
  PID,
  /** The signal was sent to our process group, as terminals and {@code timeout} do. */
  GROUP,
  /** The signal was sent to every process, as systemd does. */
  ALL;

  /** Whether the given process has received the signal. */
  public boolean includes(long pid) {
    return this == ALL
        || (this == GROUP
            && ProcessInfo.of(pid)
                .map(ProcessInfo::group)
                .equals(ProcessInfo.of(ProcessHandle.current().pid()).map(ProcessInfo::group)));
  }
}
