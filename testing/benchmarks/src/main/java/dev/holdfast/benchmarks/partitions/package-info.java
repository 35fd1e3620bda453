/** The benchmark of partition groups, {@code dev/bench --partitions}. */
@NullMarked
package dev.holdfast.benchmarks.partitions;

import org.jspecify.annotations.NullMarked;
