package dev.holdfast.cli.run;

import dev.holdfast.cli.posix.Child;
import dev.holdfast.cli.posix.Posix;
import dev.holdfast.cli.tree.Marker;
import dev.holdfast.cli.tree.ProcessTree;
import dev.holdfast.cli.tree.Watchdog;
import dev.holdfast.cli.tree.Witness;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * Starts the command so that its descendants can be found and ended. It is prepared before the lock
 * is requested, so that the preparation does not use up the lease.
 */
final class Launcher implements AutoCloseable {

  private final Marker marker = Marker.create();
  private final List<String> words = new ArrayList<>();
  private final Watchdog watchdog;
  private final Posix posix;
  private final Witness insider;
  private final Witness outsider;

  Launcher(RunOptions options, Map<String, String> environment, StoreUse store, Posix posix)
      throws InterruptedException {
    words.addAll(marker.wrapper());
    words.addAll(options.command());
    watchdog = new Watchdog(marker, store.presencePipe());
    if (options.tethered()) {
      words.addAll(0, Tether.words(environment));
      watchdog.start();
    }
    this.posix = posix;
    insider = new Witness(posix, false);
    outsider = new Witness(posix, true);
  }

  /**
   * Starts the command. Must be called by the main thread, see {@link Tether}.
   *
   * @throws IOException if the system can't execute it
   */
  Command start(Consumer<Map<String, String>> editEnvironment) throws IOException {
    SignalRelay relay = new SignalRelay(insider::take, outsider::take);
    ProcessTree tree = new ProcessTree(marker);
    watchdog.watch(tree);
    Child process =
        posix.start(
            words,
            editEnvironment.andThen(edited -> edited.put(marker.variable(), marker.value())));
    relay.reset();
    tree.addRoot(process);
    watchdog.watch(tree);
    return new Command(process, tree, watchdog, relay);
  }

  @Override
  public void close() {
    watchdog.close();
    insider.close();
    outsider.close();
  }
}
