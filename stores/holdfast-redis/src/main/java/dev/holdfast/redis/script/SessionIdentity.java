package dev.holdfast.redis.script;

/**
 * Identifies the client session, and the connection of that session, on whose behalf a Lua script
 * runs.
 *
 * @param session the session id
 * @param epoch the number of the session's current connection; it increases on reconnect, so that
 *     scripts can reject delayed calls from an older connection
 */
public record SessionIdentity(String session, String epoch) {}
