package dev.holdfast.cli.posix;

import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Starts a command with the descriptors, environment and signal settings that the CLI itself
 * inherited, all of which {@link ProcessBuilder} would change. Falls back to {@link ProcessBuilder}
 * where the C library cannot be called.
 *
 * <p>Used by the main thread only.
 */
public final class Posix implements AutoCloseable {

  private static final int SIGCHLD = 17;
  private static final long SIG_DFL = 0;
  private static final int WNOHANG = 1;
  private static final long ALL_SIGNALS = -1;

  /** ILL, BUS, FPE, SEGV and CHLD: the JVM does not work if they are ignored. */
  private static final Set<Integer> JVM_RESERVED_SIGNALS = Set.of(4, 7, 8, 11, SIGCHLD);

  private final Caller caller;
  private @Nullable Libc libc;
  private @Nullable QuitPipe quitPipe;

  /** The read end of a pipe that reports EOF when this process dies. */
  private int parentDeathPipe;

  /**
   * Installs a QUIT handler. Ignores the signals that the CLI's parent process (the {@link Caller})
   * ignored, so that children ignore them too. Java's signal handlers must be installed first.
   */
  public Posix(Map<String, String> environment, Runnable onQuit) {
    caller = new Caller(environment);
    try {
      Libc loaded = Libc.load();
      parentDeathPipe = loaded.pipe()[0];
      quitPipe = caller.isRecordedByStartScript() ? new QuitPipe(loaded, onQuit) : null;
      loaded.call("signal", SIGCHLD, SIG_DFL); // Ignoring SIGCHLD would discard exit codes.
      for (int signal = 1; signal <= Long.SIZE; signal++) {
        if ((caller.ignoredSignals() & (1L << (signal - 1))) != 0
            && !JVM_RESERVED_SIGNALS.contains(signal)) {
          loaded.ignore(signal);
        }
      }
      libc = loaded;
    } catch (IOException e) {
      System.getLogger(Posix.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "native calls are unavailable, so the command inherits no descriptors above 2 and may"
                  + " miss signals or receive them twice: "
                  + e.getMessage());
    }
  }

  /** Starts the command with the caller's environment, as modified by {@code edit}. */
  public Child start(List<String> argv, Consumer<Map<String, String>> edit) throws IOException {
    Map<String, String> environment = caller.environment();
    edit.accept(environment);
    if (libc == null) {
      return JavaChild.start(argv, environment);
    }
    Map<Integer, Integer> descriptors = new HashMap<>();
    caller.descriptors().forEach(descriptor -> descriptors.put(descriptor, descriptor));
    if (quitPipe != null) {
      descriptors.replace(QuitPipe.DESCRIPTOR, quitPipe.savedDescriptor());
    }
    Spawn spawn =
        new Spawn(
            Caller.rawArguments(argv),
            caller.rawEnvironment(environment),
            descriptors,
            caller.blockedSignals(),
            caller.isRecordedByStartScript() ? caller.ignoredSignals() : ALL_SIGNALS,
            /* ownProcessGroup= */ false);
    return new NativeChild(libc, spawn.start(libc));
  }

  /**
   * Starts an idle shell that blocks all signals and exits with this process.
   *
   * @return its pid; empty if it cannot be started
   */
  public OptionalLong startIdleShell(String name, boolean ownProcessGroup) {
    if (libc == null) {
      return OptionalLong.empty();
    }
    List<String> argv = List.of("/bin/sh", "-c", "read _", name);
    try {
      return OptionalLong.of(
          new Spawn(argv, List.of(), Map.of(0, parentDeathPipe), ALL_SIGNALS, 0, ownProcessGroup)
              .start(libc));
    } catch (IOException e) {
      return OptionalLong.empty();
    }
  }

  @Override
  public void close() {
    if (quitPipe != null) {
      quitPipe.close();
    }
    while (libc != null && libc.call("waitpid", -1, new int[1], WNOHANG) > 0) {
      // Reaps the shells from startIdleShell. In a container without an init process, nothing else
      // would.
    }
  }
}
