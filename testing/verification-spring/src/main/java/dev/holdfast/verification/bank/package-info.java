/** The workload of {@code dev/chaos spring}: money transfers through a JPA service under faults. */
@NullMarked
package dev.holdfast.verification.bank;

import org.jspecify.annotations.NullMarked;
