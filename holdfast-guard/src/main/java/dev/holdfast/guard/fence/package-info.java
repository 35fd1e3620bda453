/**
 * The protocol that fences a JDBC transaction, independent of any framework. Start at {@link
 * dev.holdfast.guard.fence.TransactionFence}. Not public API.
 */
@NullMarked
package dev.holdfast.guard.fence;

import org.jspecify.annotations.NullMarked;
