package dev.holdfast.cli.run;

import dev.holdfast.cli.tree.ProcessTree;
import dev.holdfast.cli.tree.Watchdog;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;

/**
 * The command as a running child process, with our standard streams and working folder. Its
 * arguments reach it as they were given; no shell is involved.
 *
 * <p>Used by the main thread only.
 */
final class Command {

  private final Process process;
  private final ProcessTree tree;
  private final Watchdog watchdog;

  Command(Process process, ProcessTree tree, Watchdog watchdog) {
    this.process = process;
    this.tree = tree;
    this.watchdog = watchdog;
  }

  /** Calls back from a thread of its own when the command has ended. */
  void onEnd(Consumer<Integer> exitCode) {
    Thread thread =
        new Thread(
            () -> {
              try {
                exitCode.accept(process.waitFor());
              } catch (InterruptedException e) {
                throw new IllegalStateException("Nobody interrupts this thread", e);
              }
            },
            "holdfast-command-end");
    thread.setDaemon(true);
    thread.start();
  }

  /** Records its current descendants, while their parents still link them to it. */
  void track() {
    tree.scan();
    watchdog.watch(tree);
  }

  /** Its processes as of the last {@link #track}. */
  List<Long> pids() {
    return tree.pids();
  }

  boolean treeHasEnded() {
    return tree.hasEnded();
  }

  /** Sends TERM to it and its descendants. */
  void terminate() {
    track();
    process.destroy();
    tree.terminateExcept(process.pid());
  }

  /** Sends KILL to it and its descendants; repeat it for any that were forking. */
  void kill() {
    tree.scanOnce();
    process.destroyForcibly();
    tree.kill();
  }

  /** Kills it and its descendants, and waits until they have ended. */
  void abort() throws InterruptedException {
    process.destroyForcibly();
    tree.killAndAwait();
  }

  /** Forwards a signal to the command alone. Java itself can only send TERM and KILL. */
  void signal(ReceivedSignal signal) {
    if (!process.isAlive()) {
      return; // Its number may belong to another process by now.
    }
    try {
      new ProcessBuilder(
              "/bin/sh",
              "-c",
              "kill -s \"$1\" \"$2\"",
              "sh",
              signal.name(),
              Long.toString(process.pid()))
          .redirectError(ProcessBuilder.Redirect.DISCARD) // It may have ended meanwhile.
          .start();
    } catch (IOException e) {
      System.getLogger(Command.class.getName())
          .log(System.Logger.Level.WARNING, "Signal " + signal + " could not be passed on", e);
    }
  }
}
