/** Locks and read-write locks: thread ownership and reentrancy. */
@NullMarked
package dev.holdfast.engine.lock;

import org.jspecify.annotations.NullMarked;
