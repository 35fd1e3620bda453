/**
 * Regression tests for failures that were reported against other lock libraries. These tests need
 * real processes or network faults. {@code verification/cases.md} is the index.
 */
@NullMarked
package dev.holdfast.verification.cases;

import org.jspecify.annotations.NullMarked;
