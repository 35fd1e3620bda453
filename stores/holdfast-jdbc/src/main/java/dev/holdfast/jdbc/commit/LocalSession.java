package dev.holdfast.jdbc.commit;

import dev.holdfast.store.support.SessionEventDispatcher;
import java.time.Duration;

/**
 * A session of this client.
 *
 * @param events delivers the session's events to its listener
 */
public record LocalSession(String id, Duration ttl, SessionEventDispatcher events) {}
