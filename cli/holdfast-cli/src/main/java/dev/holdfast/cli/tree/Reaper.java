package dev.holdfast.cli.tree;

import java.util.List;

/** Kills a command's processes after the CLI has died. Started by {@code watchdog.sh}. */
final class Reaper {

  private Reaper() {}

  /**
   * The arguments are the id and start time of the {@link ProcessMarker}, followed by the pid and
   * start time of each known process.
   */
  public static void main(String[] arguments) throws InterruptedException {
    ProcessMarker marker =
        new ProcessMarker(Long.parseLong(arguments[0]), Long.parseLong(arguments[1]));
    ProcessTree.restore(marker, List.of(arguments).subList(2, arguments.length)).killAndAwait();
  }
}
