/** The worker process of a chaos run: its workload and its history logging. */
@NullMarked
package dev.holdfast.verification.chaos.worker;

import org.jspecify.annotations.NullMarked;
