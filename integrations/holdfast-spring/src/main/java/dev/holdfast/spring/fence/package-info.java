/** Fences the transactions of {@code @Locked(fenced = true)} methods. Not public API. */
@NullMarked
package dev.holdfast.spring.fence;

import org.jspecify.annotations.NullMarked;
