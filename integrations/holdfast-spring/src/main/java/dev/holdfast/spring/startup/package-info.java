/** Finds and checks the application's locked methods at startup. Not public API. */
@NullMarked
package dev.holdfast.spring.startup;

import org.jspecify.annotations.NullMarked;
