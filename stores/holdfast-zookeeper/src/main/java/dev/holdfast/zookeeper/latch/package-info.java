/** Count-down latches. Internal. */
@NullMarked
package dev.holdfast.zookeeper.latch;

import org.jspecify.annotations.NullMarked;
