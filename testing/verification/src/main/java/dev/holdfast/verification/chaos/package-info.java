/**
 * Runs real processes under kills, pauses and network faults, and verifies their history with an
 * independent checker.
 */
@NullMarked
package dev.holdfast.verification.chaos;

import org.jspecify.annotations.NullMarked;
