package dev.holdfast.redis.script;

/**
 * The identity with which a script is called.
 *
 * @param session the session id
 * @param epoch the number of the session's current connection
 */
public record SessionIdentity(String session, String epoch) {}
