/** Contract tests for count-down latches, through the public API. */
@NullMarked
package dev.holdfast.tck.latch;

import org.jspecify.annotations.NullMarked;
