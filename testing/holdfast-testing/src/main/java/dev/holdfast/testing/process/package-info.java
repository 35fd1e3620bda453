/** Starts, pauses and kills real child processes, and reads their output. */
@NullMarked
package dev.holdfast.testing.process;

import org.jspecify.annotations.NullMarked;
