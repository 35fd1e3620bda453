/**
 * The contract tests that every store must pass.
 *
 * <p>Implement {@link dev.holdfast.tck.StoreUnderTest}, and name it in a test class annotated with
 * {@link dev.holdfast.tck.StoreContracts}. Tests cannot be overridden; a store opts out by omitting
 * a {@link dev.holdfast.tck.Capability}.
 */
@NullMarked
package dev.holdfast.tck;

import org.jspecify.annotations.NullMarked;
