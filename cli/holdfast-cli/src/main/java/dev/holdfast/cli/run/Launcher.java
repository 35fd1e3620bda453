package dev.holdfast.cli.run;

import dev.holdfast.cli.posix.Child;
import dev.holdfast.cli.posix.Posix;
import dev.holdfast.cli.tree.ProcessMarker;
import dev.holdfast.cli.tree.ProcessTree;
import dev.holdfast.cli.tree.SignalWitness;
import dev.holdfast.cli.tree.Watchdog;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Starts the command of {@code holdfast run} so that its descendants can be found and ended. It
 * first sets up the following, before the lock is requested so that the setup does not use up the
 * lease:
 *
 * <ul>
 *   <li>a {@link ProcessMarker}, which the descendants inherit;
 *   <li>a {@link Watchdog}, which kills them if the CLI dies;
 *   <li>two idle {@link SignalWitness} processes, which show whether a signal to the CLI was also
 *       sent to other processes.
 * </ul>
 */
final class Launcher implements AutoCloseable {

  private final ProcessMarker processMarker = ProcessMarker.create();
  private final List<String> argv = new ArrayList<>();
  private final Watchdog watchdog;
  private final Posix posix;
  private final SignalWitness groupWitness;
  private final SignalWitness outsideWitness;

  Launcher(RunOptions options, Map<String, String> environment, RunStore store, Posix posix)
      throws InterruptedException {
    argv.addAll(processMarker.commandPrefix());
    argv.addAll(options.command());
    watchdog = new Watchdog(processMarker, store.keepAlivePipe());
    if (options.killOnParentDeath()) {
      argv.addAll(0, ParentDeathSignal.commandPrefix(environment));
      watchdog.start();
    }
    this.posix = posix;
    groupWitness = new SignalWitness(posix, /* ownProcessGroup= */ false);
    outsideWitness = new SignalWitness(posix, /* ownProcessGroup= */ true);
  }

  /**
   * Starts the command. Must be called by the main thread, see {@link ParentDeathSignal}.
   *
   * @throws IOException if the system cannot execute it
   */
  ChildCommand start(Consumer<Map<String, String>> editEnvironment) throws IOException {
    SignalRelay relay = new SignalRelay(groupWitness::drainSignals, outsideWitness::drainSignals);
    ProcessTree tree = new ProcessTree(processMarker);
    watchdog.watch(tree);
    Child process =
        posix.start(
            argv,
            editEnvironment.andThen(
                edited -> edited.put(processMarker.variable(), processMarker.value())));
    relay.reset();
    tree.addRoot(process);
    watchdog.watch(tree);
    return new ChildCommand(process, tree, watchdog, relay);
  }

  @Override
  public void close() {
    watchdog.close();
    groupWitness.close();
    outsideWitness.close();
  }
}
