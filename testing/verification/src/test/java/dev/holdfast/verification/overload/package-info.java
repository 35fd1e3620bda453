/** The overload contract: load may delay or refuse acquisitions, but never costs a held lease. */
@NullMarked
package dev.holdfast.verification.overload;

import org.jspecify.annotations.NullMarked;
