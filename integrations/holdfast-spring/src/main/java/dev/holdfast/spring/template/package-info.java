/** Serves the calls, locks and partition groups of {@code HoldfastTemplate}. Not public API. */
@NullMarked
package dev.holdfast.spring.template;

import org.jspecify.annotations.NullMarked;
