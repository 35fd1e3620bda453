/**
 * What a client's builder takes besides an address: the clocks, the timer and a store's provider.
 *
 * <p>Only {@link dev.holdfast.spi.TimeSource}, {@link dev.holdfast.spi.Scheduler} and {@link
 * dev.holdfast.spi.LockStoreProvider} are public API. The other types are the internal interface
 * between the engine and the stores, and can change in any release.
 */
@NullMarked
package dev.holdfast.spi;

import org.jspecify.annotations.NullMarked;
