/** Reads the thread's transaction and stack, and the early properties. Not public API. */
@NullMarked
package dev.holdfast.spring.support;

import org.jspecify.annotations.NullMarked;
