/**
 * The system clocks and timers, and time limits for waits. Other engine packages read the system
 * clocks only through these classes.
 */
@NullMarked
package dev.holdfast.engine.time;

import org.jspecify.annotations.NullMarked;
