package dev.holdfast.verification.soak;

import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.MeasuredJvm.Heap;
import java.util.Set;

/**
 * One measurement, taken between outages while the workers pause.
 *
 * @param index its position in the run, from zero
 * @param work the workload's counts since its start
 * @param heap of the workload's JVM
 * @param threads of the workload's JVM
 * @param keys in the store, without the expiring ones
 * @param expiringKeys those that the store keeps for a time by design
 */
record Sample(
    int index, Counts work, Heap heap, long threads, Set<String> keys, long expiringKeys) {}
