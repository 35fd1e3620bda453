/**
 * Locks and semaphores for stores that keep an ordered list of entries per resource, from which the
 * holders are derived. Internal to Holdfast.
 */
@NullMarked
package dev.holdfast.store.ordered;

import org.jspecify.annotations.NullMarked;
