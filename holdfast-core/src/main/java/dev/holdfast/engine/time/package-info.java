/**
 * The system clocks and timers, and time limits for waits. No other engine package uses the system
 * clocks directly.
 */
@NullMarked
package dev.holdfast.engine.time;

import org.jspecify.annotations.NullMarked;
