/** Runs the workers of partition groups while the application runs. Not public API. */
@NullMarked
package dev.holdfast.spring.partition;

import org.jspecify.annotations.NullMarked;
