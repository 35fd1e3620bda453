package dev.holdfast.store.support;

import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.ReplacesConnections.Replacement;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The time in which a store {@linkplain ReplacesConnections replaces a connection}. It outlasts a
 * successful reconnect, because the repeated calls have no response yet. Thread-safe.
 */
public final class ConnectionReplacement {

  private final TimeSource time;
  private final long limitNanos;

  // Written by any thread. The start is null unless a replacement has begun.
  private volatile @Nullable Long startNanos;
  private volatile Replacement state = Replacement.NONE;

  /** Creates an instance whose replacements last as long as a caller awaits a late response. */
  public ConnectionReplacement(TimeSource time, Duration commandTimeout) {
    this.time = time;
    limitNanos = commandTimeout.plusMillis(500).toNanos();
  }

  /** Records the failure of a connection that used to work. */
  public void begin() {
    state = Replacement.IN_PROGRESS;
    startNanos = time.nanos();
  }

  /** Records that no new connection could be opened, so that calls fail at once again. */
  public void fail() {
    Long start = startNanos;
    // A refusal is quick. A later failure may be a timeout in a stall, which callers can outlast.
    state =
        start != null && time.nanos() - start < limitNanos / 2
            ? Replacement.REFUSED
            : Replacement.NONE;
  }

  public Replacement state() {
    Long start = startNanos;
    return start != null && time.nanos() - start < limitNanos ? state : Replacement.NONE;
  }
}
