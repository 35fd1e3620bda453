package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Watches the server's wall clock, by which sessions end, against our monotonic one: a step forward
 * can end sessions early, a step back can keep dead ones for longer. Nothing can be done about it
 * but to say so.
 */
public final class ClockStepDetector {

  private static final Logger LOGGER = System.getLogger(ClockStepDetector.class.getName());
  private static final long STEP_MIN_MILLIS = 1_000;

  /**
   * How far the server's clock is ahead of ours, for one server process: somewhere between the two,
   * since the server looked at its clock between our sending and our receiving.
   */
  private record Offset(String serverIdentity, long lowMillis, long highMillis) {}

  private final AtomicReference<@Nullable Offset> last = new AtomicReference<>();

  /** Looks at an answer: when its call was sent, when it came, and the server's time in it. */
  void observe(ShardConnection connection, long serverMillis, long sentNanos, long receivedNanos) {
    String serverIdentity = connection.serverIdentity();
    Offset current =
        new Offset(
            serverIdentity,
            serverMillis - receivedNanos / 1_000_000,
            serverMillis - sentNanos / 1_000_000);
    Offset before = last.getAndSet(current);
    if (before == null || !before.serverIdentity().equals(serverIdentity)) {
      return;
    }
    long forward = current.lowMillis() - before.highMillis();
    long backward = current.highMillis() - before.lowMillis();
    if (forward > STEP_MIN_MILLIS || backward < -STEP_MIN_MILLIS) {
      long step = forward > 0 ? forward : backward;
      LOGGER.log(
          Level.WARNING,
          "The clock of Redis at {0} jumped by {1} ms. Sessions expire by that clock, so a jump"
              + " forward beyond their safety margin ends them early.",
          connection.serverName(),
          Long.toString(step));
    }
  }
}
