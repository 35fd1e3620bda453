package dev.holdfast.verification.soak;

import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.MeasuredJvm.Heap;
import java.util.Set;

/**
 * One measurement, taken between outages while the workers are paused.
 *
 * @param index the sample's position in the run, starting at zero
 * @param work the workload's operation counts since its start
 * @param heap the live heap of the workload's JVM
 * @param threads the number of threads in the workload's JVM
 * @param keys the keys in the store, excluding the expiring keys
 * @param expiringKeys the number of keys that outlive their lock by design and expire later
 */
record Sample(
    int index, Counts work, Heap heap, long threads, Set<String> keys, long expiringKeys) {}
