package dev.holdfast.cli.tree;

import dev.holdfast.cli.posix.Child;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import org.jspecify.annotations.Nullable;

/**
 * The processes of one {@code holdfast run} command: those that inherited its {@link ProcessMarker}
 * (a random number), their descendants, and all processes found by earlier scans of {@code /proc}.
 * Process groups are not used, so the command stays in the terminal's foreground job, which it may
 * share with the rest of a pipeline.
 *
 * <p>Used by the main thread only.
 */
public final class ProcessTree {

  /** Bounds a scan on a machine where short-lived processes never stop appearing. */
  private static final int PASSES_MAX = 100;

  private static final long PAUSE_MAX_MILLIS = 1_000;

  /** How a process is treated when the command is stopped. Children inherit their parent's role. */
  private enum Role {
    /** Signalled and awaited. */
    COMMAND,
    /**
     * The watchdog of a nested {@code holdfast run}: awaited but not signalled, because it must
     * kill that run's processes.
     */
    WATCHDOG,
    /**
     * An embedded Redis that a nested run started: neither signalled nor awaited, because other
     * runs share it.
     */
    SERVER
  }

  private record TrackedProcess(ProcessInfo process, Role role) {}

  private final ProcessMarker marker;

  /**
   * Keyed by pid, with parents first. A shell must be signalled before its child, or it would see
   * the child exit and run its next command.
   */
  private Map<Long, TrackedProcess> trackedProcesses = new LinkedHashMap<>();

  /**
   * The pids in the previous listing of {@code /proc}. A scan skips them unless they belong to the
   * tree.
   */
  private Set<Long> examinedPids;

  /** An empty tree; create it just before starting the command. */
  public ProcessTree(ProcessMarker marker) {
    this.marker = marker;
    this.examinedPids = ProcessInfo.pids();
  }

  /** Restores a {@link #snapshot} in another process. */
  static ProcessTree restore(ProcessMarker marker, List<String> snapshot) {
    ProcessTree tree = new ProcessTree(marker);
    for (int i = 0; i < snapshot.size(); i += 2) {
      tree.add(
          new ProcessInfo(
              Long.parseLong(snapshot.get(i)), Long.parseLong(snapshot.get(i + 1)), 0, 0));
    }
    tree.rescan();
    return tree;
  }

  /** The pid and start time of each process, separated by spaces. */
  String snapshot() {
    StringJoiner fields = new StringJoiner(" ");
    for (ProcessInfo process : awaitedProcesses()) {
      fields.add(process.pid() + " " + process.startTime());
    }
    return fields.toString();
  }

  /** Adds the command itself. */
  public void addRoot(Child root) {
    ProcessInfo.of(root.pid()).filter(process -> root.isAlive()).ifPresent(this::add);
  }

  private void add(ProcessInfo process) {
    trackedProcesses.put(process.pid(), new TrackedProcess(process, Role.COMMAND));
  }

  /** The processes that were running at the last scan. */
  public List<Long> pids() {
    return awaitedProcesses().stream().map(ProcessInfo::pid).toList();
  }

  private List<ProcessInfo> awaitedProcesses() {
    List<ProcessInfo> processes = new ArrayList<>();
    for (TrackedProcess tracked : trackedProcesses.values()) {
      if (tracked.role() != Role.SERVER) {
        processes.add(tracked.process());
      }
    }
    return processes;
  }

  /**
   * Sends TERM to the processes of the last scan that have not received it yet. Skips the
   * descendants of a nested run, which forwards TERM itself: many programs skip their cleanup on a
   * second TERM.
   */
  public void terminateExcept(long alreadySignalled, SignalScope scope) {
    // A nested run is recognized as the parent of a watchdog. The second loop adds its descendants.
    Set<Long> nestedRunPids = new HashSet<>();
    for (TrackedProcess tracked : trackedProcesses.values()) {
      if (tracked.role() == Role.WATCHDOG
          && trackedProcesses.containsKey(tracked.process().parent())) {
        nestedRunPids.add(tracked.process().parent());
      }
    }
    for (TrackedProcess tracked : trackedProcesses.values()) {
      ProcessInfo process = tracked.process();
      if (nestedRunPids.contains(process.parent())) {
        nestedRunPids.add(process.pid());
      } else if (tracked.role() == Role.COMMAND
          && process.pid() != alreadySignalled
          && !scope.includes(process.pid())) {
        process.handle().ifPresent(ProcessHandle::destroy);
      }
    }
  }

  /** Sends KILL to the processes of the last scan. */
  public void kill() {
    for (TrackedProcess tracked : trackedProcesses.values()) {
      if (tracked.role() == Role.COMMAND) {
        tracked.process().handle().ifPresent(ProcessHandle::destroyForcibly);
      }
    }
  }

  /**
   * Kills and rescans until no process is left. Also waits for processes that we have no permission
   * to signal.
   */
  public void killAndAwait() throws InterruptedException {
    for (long pauseMillis = 0; !hasEnded(); pauseMillis++) {
      kill();
      Thread.sleep(Math.min(pauseMillis, PAUSE_MAX_MILLIS));
      scan();
    }
  }

  /**
   * Whether all processes have ended. An empty result of the last scan is confirmed by a full scan,
   * in case a pid was reused.
   */
  public boolean hasEnded() {
    if (awaitedProcesses().isEmpty()) {
      rescan();
    }
    return awaitedProcesses().isEmpty();
  }

  private void rescan() {
    examinedPids = Set.of();
    scan();
  }

  /** Adds the processes that have started since the last scan, and drops those that have ended. */
  public void scan() {
    boolean complete = false;
    for (int pass = 0; pass < PASSES_MAX && !complete; pass++) {
      complete = new ScanPass().run();
    }
  }

  /**
   * A fast single-pass scan for when the lease is about to end. It may miss a process that is being
   * forked.
   */
  public void scanOnce() {
    new ScanPass().run();
  }

  /** One listing of {@code /proc}. */
  private final class ScanPass {

    private final Map<Long, ProcessInfo> unclassified = new HashMap<>();
    private final Map<Long, TrackedProcess> found = new LinkedHashMap<>();
    private boolean complete = true;

    /**
     * Returns false if a process ended before it was examined, since it may have left a child that
     * was not listed yet.
     */
    boolean run() {
      Set<Long> listed = ProcessInfo.pids();
      Set<Long> candidates = new HashSet<>(listed);
      candidates.removeAll(examinedPids);
      candidates.addAll(trackedProcesses.keySet());
      for (long pid : candidates) {
        Optional<ProcessInfo> process = ProcessInfo.of(pid);
        if (process.isEmpty()) {
          complete = false;
        } else if (process.get().startTime() >= marker.cliStartTime()) {
          unclassified.put(pid, process.get());
        }
      }
      for (long pid : candidates) {
        classify(pid);
      }
      trackedProcesses = found;
      examinedPids = listed;
      return complete;
    }

    private void classify(long pid) {
      ProcessInfo process = unclassified.remove(pid);
      if (process == null) {
        return;
      }
      classify(process.parent());
      Role role = roleOf(process);
      if (role != null) {
        found.put(
            pid,
            new TrackedProcess(process, role == Role.COMMAND ? roleByCommandLine(process) : role));
      } else if (!process.isAlive()) {
        complete = false;
      }
    }

    /** Returns null if the process does not belong to the tree. */
    private @Nullable Role roleOf(ProcessInfo process) {
      TrackedProcess previous = trackedProcesses.get(process.pid());
      Role role =
          previous != null && previous.process().startTime() == process.startTime()
              ? previous.role()
              : null;
      if (role != null && role != Role.COMMAND) {
        return role;
      }
      TrackedProcess parent = found.get(process.parent());
      if (parent != null && parent.process().startTime() <= process.startTime()) {
        return parent.role();
      }
      return role != null || marker.isPresentIn(process) ? Role.COMMAND : null;
    }
  }

  /** Recognizes the watchdog and the embedded Redis supervisor script of a nested run. */
  private static Role roleByCommandLine(ProcessInfo process) {
    String commandLine = process.read("cmdline");
    if (commandLine.startsWith(String.join("\0", Watchdog.COMMAND))) {
      return Role.WATCHDOG;
    }
    boolean supervisor =
        commandLine.startsWith("/bin/sh\0./supervise.sh\0") && process.hasFile("cwd/redis.conf");
    return supervisor ? Role.SERVER : Role.COMMAND;
  }
}
