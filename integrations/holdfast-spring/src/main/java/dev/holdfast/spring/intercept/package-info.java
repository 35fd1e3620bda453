/**
 * Parses {@code @Locked} annotations, validates them at startup, and runs the methods under their
 * locks.
 */
@NullMarked
package dev.holdfast.spring.intercept;

import org.jspecify.annotations.NullMarked;
