package dev.holdfast.verification.soak;

import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.MeasuredJvm.Heap;
import java.util.Set;

/**
 * One measurement of a soak run, taken between outages while the workers are paused.
 *
 * @param index the sample's position in the run, starting at zero
 * @param operationCounts the workload's operation counts since its start
 * @param heap the live heap of the workload's JVM
 * @param threads the number of threads in the workload's JVM
 * @param keys the keys in the store, except those counted by {@code expiringKeys}
 * @param expiringKeys the number of keys, such as fencing token counters, that outlive their lock
 *     by design and expire later
 */
record Sample(
    int index,
    Counts operationCounts,
    Heap heap,
    long threads,
    Set<String> keys,
    long expiringKeys) {}
