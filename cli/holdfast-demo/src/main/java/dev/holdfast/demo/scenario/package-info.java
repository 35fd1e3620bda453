/** The demos themselves. */
@NullMarked
package dev.holdfast.demo.scenario;

import org.jspecify.annotations.NullMarked;
