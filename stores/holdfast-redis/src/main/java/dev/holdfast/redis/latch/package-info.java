/** Count-down latches. Internal. */
@NullMarked
package dev.holdfast.redis.latch;

import org.jspecify.annotations.NullMarked;
