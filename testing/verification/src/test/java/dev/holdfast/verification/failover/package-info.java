/** Redis failovers under client load. */
@NullMarked
package dev.holdfast.verification.failover;

import org.jspecify.annotations.NullMarked;
