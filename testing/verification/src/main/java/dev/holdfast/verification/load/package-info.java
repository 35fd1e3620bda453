/** Stores and measurements shared by the overload tests and {@code dev/soak}. */
@NullMarked
package dev.holdfast.verification.load;

import org.jspecify.annotations.NullMarked;
