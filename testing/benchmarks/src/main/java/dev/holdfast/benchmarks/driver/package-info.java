/**
 * The measured process, whose threads acquire and release locks on commands from standard input.
 */
@NullMarked
package dev.holdfast.benchmarks.driver;

import org.jspecify.annotations.NullMarked;
