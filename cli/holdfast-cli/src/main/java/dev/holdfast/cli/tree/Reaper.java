package dev.holdfast.cli.tree;

import java.util.List;

/** Kills a command's processes after the CLI has died. Started by {@code watchdog.sh}. */
final class Reaper {

  private Reaper() {}

  /** Takes the two numbers of the marker, followed by the last snapshot of the tree. */
  public static void main(String[] arguments) throws InterruptedException {
    ProcessMarker marker =
        new ProcessMarker(Long.parseLong(arguments[0]), Long.parseLong(arguments[1]));
    ProcessTree.restore(marker, List.of(arguments).subList(2, arguments.length)).killAndAwait();
  }
}
