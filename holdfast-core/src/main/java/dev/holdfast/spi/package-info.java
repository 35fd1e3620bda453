/**
 * The service provider interface for stores: asynchronous sessions, requests and grants. The
 * engine, the store-independent part of the client, adds threads, reentrancy and Java locks.
 *
 * <p>A store registers a {@link dev.holdfast.spi.LockStoreProvider} for its URI schemes with {@link
 * java.util.ServiceLoader}. {@link dev.holdfast.spi.StoreSession} and {@link
 * dev.holdfast.spi.SessionListener} define the rules for retries, ordering and events.
 *
 * <p>{@link dev.holdfast.spi.StoreAddress} and {@link dev.holdfast.spi.AddressOptions} parse
 * addresses, and {@link dev.holdfast.spi.Serial} serializes tasks without a lock.
 */
@NullMarked
package dev.holdfast.spi;

import org.jspecify.annotations.NullMarked;
