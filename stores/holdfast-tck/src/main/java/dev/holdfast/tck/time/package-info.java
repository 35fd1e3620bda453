/** Clocks and timers that tests control. */
@NullMarked
package dev.holdfast.tck.time;

import org.jspecify.annotations.NullMarked;
