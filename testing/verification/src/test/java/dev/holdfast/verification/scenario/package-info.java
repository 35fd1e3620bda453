/** Fixtures for tests with real processes and network faults. */
@NullMarked
package dev.holdfast.verification.scenario;

import org.jspecify.annotations.NullMarked;
