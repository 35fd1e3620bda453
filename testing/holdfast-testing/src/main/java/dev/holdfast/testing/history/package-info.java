/**
 * A test oracle that is independent of the library: logs of client observations, and their checker.
 */
@NullMarked
package dev.holdfast.testing.history;

import org.jspecify.annotations.NullMarked;
