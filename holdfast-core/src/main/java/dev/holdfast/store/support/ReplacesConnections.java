package dev.holdfast.store.support;

import dev.holdfast.spi.LockStore;

/**
 * A store that can tell a failure of one connection from an outage. A firewall may have dropped the
 * connection without notice, or its login may be out of date.
 */
public interface ReplacesConnections {

  /** What follows the recent failure of a connection that used to work. */
  enum Replacement {
    NONE,
    /** No new connection could be opened, so calls without wait time fail at once. */
    REFUSED,
    /** A new connection may work, so failed calls are repeated. */
    IN_PROGRESS;

    /** Combines the states of two connections. The later constant takes precedence. */
    public Replacement or(Replacement other) {
      return compareTo(other) >= 0 ? this : other;
    }
  }

  /** Must change before the connection's calls fail, and must not block or call the engine. */
  Replacement replacement();

  /** Like {@link #replacement}, for any store. */
  static Replacement of(LockStore store) {
    return store instanceof ReplacesConnections replacing
        ? replacing.replacement()
        : Replacement.NONE;
  }
}
