package dev.holdfast.store.support;

import java.time.Duration;

/** A store that limits the session TTL, which lets a client fail before it connects. */
public interface TtlLimit {

  /**
   * Rejects a TTL with which no session could be opened.
   *
   * @throws IllegalArgumentException if it is too long
   */
  void checkTtl(Duration ttl);
}
