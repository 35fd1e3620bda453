/**
 * The in-memory store, {@code memory:} or {@code memory://name}, for tests and as the reference
 * that other stores are compared with.
 *
 * <p>Clients with the same address in one JVM share their state, which {@link
 * dev.holdfast.memory.MemorySpaceView} can inspect.
 */
@NullMarked
package dev.holdfast.memory;

import org.jspecify.annotations.NullMarked;
