/**
 * Partition groups, on top of a read lock and one fair lock per partition.
 *
 * <p>A {@code Member} learns from its {@code Membership} who else is there, computes its share with
 * {@code Assignment}, and tells each {@code Slot} whether it is wanted. A slot acquires its lock
 * and starts a {@code WorkerRun}. Only that has a thread of its own; all else runs on the client's
 * wait timer, called the loop here, and never blocks.
 */
@NullMarked
package dev.holdfast.engine.partition;

import org.jspecify.annotations.NullMarked;
