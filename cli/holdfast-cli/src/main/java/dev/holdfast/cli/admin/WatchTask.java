package dev.holdfast.cli.admin;

import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.cli.posix.QuitKey;
import dev.holdfast.cli.report.ExitCode;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * {@code ls --watch}: lists the locks repeatedly, until {@code q} is pressed, a signal arrives or
 * the output pipe is closed.
 */
public final class WatchTask implements AdminCommand.Task {

  /**
   * The pause is this many times as long as a listing, so that listing takes about 10% of the time
   * however large the store is.
   */
  private static final int PAUSE_FACTOR = 9;

  private final String pattern;
  private final int limit;
  private final Duration interval;

  /** Shows at most {@code limit} locks, and pauses at least {@code interval} between listings. */
  public WatchTask(String pattern, int limit, Duration interval) {
    this.pattern = pattern;
    this.limit = limit;
    this.interval = interval;
  }

  @Override
  public void configure(LockClientBuilder builder) {
    // The client holds no locks, so it needs no shutdown hook. The hook would close it on Ctrl-C,
    // which would be displayed as an outage.
    builder.shutdownHook(false);
  }

  @Override
  public ExitCode run(LockClient client, AdminCommand command) throws InterruptedException {
    QuitKey.install();
    Optional<Screen> screen = command.isJson() ? Optional.empty() : Screen.open(command);
    try {
      Duration previous = Duration.ZERO;
      for (boolean first = true; ; first = false) {
        long start = System.nanoTime();
        WatchSnapshot snapshot = list(client, first);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
        boolean failed = !snapshot.error().isEmpty();
        Duration pause = failed ? atLeastInterval(elapsed) : pause(elapsed, previous);
        previous = failed ? previous : elapsed;
        show(snapshot, "every " + seconds(pause) + "  " + client.store(), screen, command);
        if (command.isOutputClosed()) {
          return ExitCode.OK;
        }
        Thread.sleep(pause.toMillis());
      }
    } finally {
      screen.ifPresent(Screen::close);
    }
  }

  /**
   * Bases the pause on the faster of the last two listings, because a single slow listing is
   * usually due to class loading or a reconnect, not to load on the store.
   */
  Duration pause(Duration elapsed, Duration previous) {
    return atLeastInterval(Collections.min(List.of(elapsed, previous)).multipliedBy(PAUSE_FACTOR));
  }

  private Duration atLeastInterval(Duration pause) {
    return Collections.max(List.of(interval, pause));
  }

  private WatchSnapshot list(LockClient client, boolean first) {
    try {
      return WatchSnapshot.of(client.list(pattern), limit);
    } catch (StoreUnavailableException | StoreRefusedException e) {
      // A refusal of the first listing ends the command. Other failures are shown and retried.
      if (first && e instanceof StoreRefusedException) {
        throw e;
      }
      return WatchSnapshot.failed(String.valueOf(e.getMessage()));
    }
  }

  private static void show(
      WatchSnapshot snapshot, String caption, Optional<Screen> screen, AdminCommand command) {
    if (screen.isPresent()) {
      screen.get().show(size -> snapshot.lines(caption, size));
    } else if (command.isJson()) {
      command.print(snapshot.json());
    } else {
      command.print(String.join("\n", snapshot.lines(caption, Screen.Size.UNLIMITED)) + "\n");
    }
  }

  private static String seconds(Duration duration) {
    return String.format(Locale.ROOT, "%.1fs", duration.toMillis() / 1e3);
  }
}
