/** Count-down latches. */
@NullMarked
package dev.holdfast.etcd.latch;

import org.jspecify.annotations.NullMarked;
