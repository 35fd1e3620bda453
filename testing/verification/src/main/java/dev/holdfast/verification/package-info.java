/** Cross-module verification. */
@NullMarked
package dev.holdfast.verification;

import org.jspecify.annotations.NullMarked;
