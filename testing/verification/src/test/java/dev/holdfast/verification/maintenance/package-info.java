/** The procedures of the maintenance page, run under a checked workload. */
@NullMarked
package dev.holdfast.verification.maintenance;

import org.jspecify.annotations.NullMarked;
