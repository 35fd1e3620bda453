/** Dependency rules between layers, and tests that each rule can fail. */
@NullMarked
package dev.holdfast.verification.architecture;

import org.jspecify.annotations.NullMarked;
