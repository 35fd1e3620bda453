package dev.holdfast.redis;

import dev.holdfast.redis.connection.Link;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Watches the server's wall clock, by which sessions end, against our monotonic one: a step forward
 * can end sessions early, a step back can keep dead ones for longer. Nothing can be done about it
 * but to say so.
 */
final class ServerClock {

  private static final Logger LOGGER = System.getLogger(ServerClock.class.getName());
  private static final long STEP_MIN_MILLIS = 1_000;

  /**
   * How far the server's clock is ahead of ours, for one server process: somewhere between the two,
   * since the server looked at its clock between our sending and our receiving.
   */
  private record Offset(String process, long lowMillis, long highMillis) {}

  private final AtomicReference<@Nullable Offset> last = new AtomicReference<>();

  /** Looks at an answer: when its call was sent, when it came, and the server's time in it. */
  void look(Link link, long serverMillis, long sentNanos, long answeredNanos) {
    String process = link.process();
    Offset now =
        new Offset(
            process,
            serverMillis - answeredNanos / 1_000_000,
            serverMillis - sentNanos / 1_000_000);
    Offset before = last.getAndSet(now);
    if (before == null || !before.process().equals(process)) {
      return;
    }
    long forward = now.lowMillis() - before.highMillis();
    long back = now.highMillis() - before.lowMillis();
    if (forward > STEP_MIN_MILLIS || back < -STEP_MIN_MILLIS) {
      long step = forward > 0 ? forward : back;
      LOGGER.log(
          Level.WARNING,
          "The clock of Redis at {0} jumped by {1} ms. Sessions expire by that clock, so a jump"
              + " forward beyond their safety margin ends them early.",
          link.serverName(),
          Long.toString(step));
    }
  }
}
