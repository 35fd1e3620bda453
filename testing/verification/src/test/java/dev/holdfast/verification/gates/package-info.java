/** Verifies that each build check can fail. */
@NullMarked
package dev.holdfast.verification.gates;

import org.jspecify.annotations.NullMarked;
