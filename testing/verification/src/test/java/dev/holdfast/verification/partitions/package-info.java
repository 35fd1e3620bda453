/** Partition groups on real stores, with members that are killed, paused and replaced. */
@NullMarked
package dev.holdfast.verification.partitions;

import org.jspecify.annotations.NullMarked;
