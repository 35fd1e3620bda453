package dev.holdfast.cli.run;

import dev.holdfast.cli.posix.Child;
import dev.holdfast.cli.posix.Signal;
import dev.holdfast.cli.tree.ProcessTree;
import dev.holdfast.cli.tree.SignalScope;
import dev.holdfast.cli.tree.Watchdog;
import java.util.List;
import java.util.function.Consumer;

/**
 * The running child command and its process tree. It inherits our standard streams and working
 * directory, and receives its arguments unchanged, without a shell.
 *
 * <p>Used by the main thread only.
 */
final class ChildCommand {

  private final Child process;
  private final ProcessTree tree;
  private final Watchdog watchdog;
  private final SignalRelay relay;

  ChildCommand(Child process, ProcessTree tree, Watchdog watchdog, SignalRelay relay) {
    this.process = process;
    this.tree = tree;
    this.watchdog = watchdog;
    this.relay = relay;
  }

  SignalRelay relay() {
    return relay;
  }

  /** Invokes the callback on a new thread when the command has exited. */
  void onEnd(Consumer<Integer> onExit) {
    Thread thread =
        new Thread(
            () -> {
              try {
                onExit.accept(process.waitFor());
              } catch (InterruptedException e) {
                throw new IllegalStateException("Unexpected interrupt", e);
              }
            },
            "holdfast-command-end");
    thread.setDaemon(true);
    thread.start();
  }

  /** Records the command's current descendants before they can be orphaned. */
  void scanDescendants() {
    tree.scan();
    watchdog.watch(tree);
  }

  /** Returns the command's processes as of the last {@link #scanDescendants}. */
  List<Long> pids() {
    return tree.pids();
  }

  boolean treeHasEnded() {
    return tree.hasEnded();
  }

  /**
   * Sends TERM to the command and its descendants. Skips the processes in {@code scope}, because
   * they have already received it from the original sender.
   */
  void terminate(SignalScope scope) {
    scanDescendants();
    signal(Signal.TERM, scope);
    tree.terminateExcept(process.pid(), scope);
  }

  /**
   * Sends KILL to the command and its descendants. May miss a process that is being forked, so
   * callers repeat this until all have ended.
   */
  void kill() {
    tree.scanOnce();
    process.signal(Signal.KILL);
    tree.kill();
  }

  /** Kills the command and its descendants, and waits until they have ended. */
  void abort() throws InterruptedException {
    process.signal(Signal.KILL);
    tree.killAndAwait();
  }

  /**
   * Forwards a signal to the command's main process only, unless that process has already received
   * it.
   */
  void signal(Signal signal, SignalScope scope) {
    if (!scope.includes(process.pid())) {
      process.signal(signal);
    }
  }
}
