/**
 * Tests the overload guarantee: load may delay or refuse acquisitions, but never causes the loss of
 * a held lease.
 */
@NullMarked
package dev.holdfast.verification.overload;

import org.jspecify.annotations.NullMarked;
