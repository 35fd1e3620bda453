/** Count-down latches. */
@NullMarked
package dev.holdfast.redis.latch;

import org.jspecify.annotations.NullMarked;
