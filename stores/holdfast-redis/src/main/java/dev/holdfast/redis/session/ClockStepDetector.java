package dev.holdfast.redis.session;

import dev.holdfast.redis.connection.ShardConnection;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Logs a warning when the server's wall clock steps (jumps) relative to the local monotonic clock.
 * Sessions expire by the server's clock, so a forward step can end live sessions early and a
 * backward step can prolong the sessions of dead clients. The client cannot prevent either.
 */
public final class ClockStepDetector {

  private static final Logger LOGGER = System.getLogger(ClockStepDetector.class.getName());
  private static final long STEP_MIN_MILLIS = 1_000;

  /**
   * Bounds on how far a server's clock is ahead of the local clock. The server read its clock
   * between the sending of a call and the receipt of its reply.
   */
  private record Offset(String serverIdentity, long lowMillis, long highMillis) {}

  private final AtomicReference<@Nullable Offset> lastOffset = new AtomicReference<>();

  /** Compares the server time in a reply with that in the previous one. */
  void observe(ShardConnection connection, long serverMillis, long sentNanos, long receivedNanos) {
    String serverIdentity = connection.serverIdentity();
    Offset current =
        new Offset(
            serverIdentity,
            serverMillis - receivedNanos / 1_000_000,
            serverMillis - sentNanos / 1_000_000);
    Offset before = lastOffset.getAndSet(current);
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
