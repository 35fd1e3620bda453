/**
 * Locks and semaphores for stores in which the holders follow from an ordered list of entries.
 * Internal to Holdfast.
 */
@NullMarked
package dev.holdfast.store.ordered;

import org.jspecify.annotations.NullMarked;
