/**
 * Contracts for stores that need several server calls, or steps, for one operation. Each test
 * repeats its scenario with a failure, or with another client's operation, at each step in turn.
 *
 * <p>This package has no public API. Holdfast's own stores extend the contracts from test classes
 * in a package of the same name.
 */
@NullMarked
package dev.holdfast.tck.steps;

import org.jspecify.annotations.NullMarked;
