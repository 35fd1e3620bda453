package dev.holdfast.cli.admin;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The terminal's alternate screen. A daemon thread redraws it after a resize, even while the store
 * is slow, and a shutdown hook restores the normal screen.
 */
final class Screen implements AutoCloseable {

  private static final String ENTER = "\033[?1049h";
  private static final String LEAVE = "\033[?1049l";
  private static final String HOME = "\033[H";
  private static final long REDRAW_MILLIS = 500;
  private static final long STTY_WAIT_SECONDS = 5;

  record Size(int rows, int columns) {
    static final Size UNLIMITED = new Size(Integer.MAX_VALUE, Integer.MAX_VALUE);
  }

  private final AdminCommand command;

  // Guarded by this.
  private Size size;
  private Function<Size, List<String>> content = any -> List.of("Listing locks...");
  private boolean closed;

  private Screen(AdminCommand command, Size size) {
    this.command = command;
    this.size = size;
  }

  /** Empty unless standard output is a terminal that can position its cursor. */
  static Optional<Screen> open(AdminCommand command) throws InterruptedException {
    String term = System.getenv().getOrDefault("TERM", "");
    if (term.isEmpty() || term.equals("dumb")) {
      return Optional.empty();
    }
    Optional<Screen> screen = querySize().map(size -> new Screen(command, size));
    screen.ifPresent(Screen::enter);
    return screen;
  }

  private synchronized void enter() {
    AdminCommand.muteLog();
    Runtime.getRuntime().addShutdownHook(new Thread(this::close, "holdfast-screen-restore"));
    command.write(ENTER);
    draw();
    Thread resizeWatcher = new Thread(this::watchSize, "holdfast-screen");
    resizeWatcher.setDaemon(true);
    resizeWatcher.start();
  }

  /**
   * Runs stty, because the JDK cannot query the terminal size. stty measures the terminal on its
   * standard input, so the shell connects our standard output there, and the result is read from
   * standard error.
   */
  private static Optional<Size> querySize() throws InterruptedException {
    try {
      Process stty =
          new ProcessBuilder("/bin/sh", "-c", "exec stty size <&1 >&2")
              .redirectOutput(ProcessBuilder.Redirect.INHERIT)
              .start();
      try {
        if (!stty.waitFor(STTY_WAIT_SECONDS, TimeUnit.SECONDS)) {
          return Optional.empty();
        }
        String output = new String(stty.getErrorStream().readAllBytes(), StandardCharsets.UTF_8);
        Matcher size = Pattern.compile("([1-9]\\d{0,4}) ([1-9]\\d{0,4})\n").matcher(output);
        return size.matches()
            ? Optional.of(
                new Size(Integer.parseInt(size.group(1)), Integer.parseInt(size.group(2))))
            : Optional.empty();
      } finally {
        stty.destroy();
      }
    } catch (IOException noShell) {
      return Optional.empty();
    }
  }

  private void watchSize() {
    try {
      do {
        Thread.sleep(REDRAW_MILLIS);
      } while (resize(querySize()));
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Redraws if the size has changed, and returns whether the screen is still open. */
  private synchronized boolean resize(Optional<Size> measured) {
    if (measured.isPresent() && !measured.get().equals(size)) {
      size = measured.get();
      draw();
    }
    return !closed;
  }

  synchronized void show(Function<Size, List<String>> lines) {
    content = lines;
    draw();
  }

  private synchronized void draw() {
    if (closed) {
      return;
    }
    List<String> lines = content.apply(size);
    StringBuilder frame = new StringBuilder();
    for (int row = 0; row < size.rows(); row++) {
      frame.append(clearRow(row + 1)).append(row < lines.size() ? lines.get(row) : "");
    }
    command.write(frame + HOME);
  }

  private static String clearRow(int row) {
    return "\033[" + row + ";1H\033[K";
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      command.write(LEAVE);
    }
  }
}
