/** Runs benchmark cases: starts the servers and measured processes, and schedules the rounds. */
@NullMarked
package dev.holdfast.benchmarks.run;

import org.jspecify.annotations.NullMarked;
