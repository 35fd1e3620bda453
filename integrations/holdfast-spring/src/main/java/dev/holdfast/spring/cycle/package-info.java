/** Locks the callbacks of beans in circular references. Not public API. */
@NullMarked
package dev.holdfast.spring.cycle;

import org.jspecify.annotations.NullMarked;
