package dev.holdfast.cli.tree;

import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * An idle shell that kills the command's processes if the CLI dies: see {@code watchdog.sh}. It has
 * its own session, so it survives a signal to our process group.
 *
 * <p>Used by the main thread only.
 */
public final class Watchdog implements AutoCloseable {

  /**
   * The watchdog's command line. It contains neither "holdfast" nor "java", so that killing the CLI
   * by name spares the watchdog.
   */
  static final List<String> COMMAND = List.of("/bin/sh", "-c", "eval \"$SCRIPT\"", "lock-watchdog");

  /**
   * The environment variables that the watchdog inherits. The {@link ProcessMarker} variable of an
   * enclosing {@code holdfast run} is excluded, because that run's watchdog would otherwise kill
   * this watchdog.
   */
  private static final Set<String> INHERITED =
      Set.of("PATH", "LD_LIBRARY_PATH", "LANG", "LC_ALL", "LC_CTYPE");

  private final ProcessMarker marker;
  private final Optional<Path> keepAlivePipe;
  private @Nullable Process shell;
  private @Nullable String lastSentSnapshot;

  /**
   * Creates a watchdog that does nothing until it is started.
   *
   * @param keepAlivePipe the pipe that keeps the embedded Redis running, if that is the store
   */
  public Watchdog(ProcessMarker marker, Optional<Path> keepAlivePipe) {
    this.marker = marker;
    this.keepAlivePipe = keepAlivePipe;
  }

  /** Starts the shell and waits until it is ready; warns if this system cannot run it. */
  public void start() {
    lastSentSnapshot = null;
    try {
      shell = builder().start();
      if (shell.getInputStream().read() < 0) {
        throw new IOException("it exited at once");
      }
    } catch (IOException e) {
      shell = null;
      System.getLogger(Watchdog.class.getName())
          .log(
              System.Logger.Level.WARNING,
              "cannot start the watchdog, so the command's children would survive if holdfast is"
                  + " killed (--no-pdeathsig accepts that): "
                  + e.getMessage());
    }
  }

  private ProcessBuilder builder() throws IOException {
    ProcessBuilder builder = new ProcessBuilder(UtilLinux.path("setsid"));
    builder.command().addAll(COMMAND);
    builder
        .command()
        .addAll(List.of(Long.toString(marker.id()), Long.toString(marker.cliStartTime())));
    Map<String, String> environment = builder.environment();
    environment.keySet().removeIf(name -> !INHERITED.contains(name));
    try (InputStream script =
        Objects.requireNonNull(Watchdog.class.getResourceAsStream("watchdog.sh"))) {
      environment.put("SCRIPT", new String(script.readAllBytes(), StandardCharsets.UTF_8));
    }
    environment.put("JAVA", System.getProperty("java.home") + "/bin/java");
    environment.put("CLASSPATH", System.getProperty("java.class.path"));
    environment.put("REAPER", Reaper.class.getName());
    // The script's name for the keep-alive pipe.
    environment.put("PRESENCE", keepAlivePipe.map(Path::toString).orElse(""));
    return builder.redirectError(Redirect.DISCARD);
  }

  /**
   * Sends the tree's current processes to the watchdog, restarting the watchdog first if it was
   * killed.
   */
  public void watch(ProcessTree tree) {
    if (shell != null && !shell.isAlive()) {
      start();
    }
    String snapshot = tree.snapshot();
    if (shell == null || snapshot.equals(lastSentSnapshot)) {
      return;
    }
    try {
      shell.getOutputStream().write((snapshot + "\n").getBytes(StandardCharsets.US_ASCII));
      shell.getOutputStream().flush();
      lastSentSnapshot = snapshot;
    } catch (IOException killed) {
      lastSentSnapshot = null; // The next call restarts the watchdog.
    }
  }

  /** Stops the watchdog without affecting the command's processes. */
  @Override
  public void close() {
    if (shell != null) {
      shell.destroyForcibly();
      shell = null;
    }
  }
}
