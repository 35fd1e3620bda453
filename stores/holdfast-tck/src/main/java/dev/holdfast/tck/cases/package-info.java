/** Regression tests for failures reported against other lock libraries. */
@NullMarked
package dev.holdfast.tck.cases;

import org.jspecify.annotations.NullMarked;
