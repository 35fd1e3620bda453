/** Tells a thread's holds where Spring begins and ends a unit of work. Not public API. */
@NullMarked
package dev.holdfast.spring.task;

import org.jspecify.annotations.NullMarked;
