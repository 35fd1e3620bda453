/**
 * Regression tests for failures reported against other lock libraries, which need real processes or
 * network faults. {@code verification/cases.md} is the index.
 */
@NullMarked
package dev.holdfast.verification.cases;

import org.jspecify.annotations.NullMarked;
