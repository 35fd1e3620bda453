/** Acquiring and releasing leases, for every feature that has holders. */
@NullMarked
package dev.holdfast.engine.lease;

import org.jspecify.annotations.NullMarked;
