package dev.holdfast.spi;

/**
 * Confirms that a request holds the lock or permits that it requested.
 *
 * @param sequence the grant's number, from which fencing tokens are derived: from 1 to 2^53 - 1,
 *     and greater than that of every earlier grant of the resource
 * @param othersWait whether other sessions are waiting; true if the store does not know
 */
public record Grant(long sequence, boolean othersWait) {}
