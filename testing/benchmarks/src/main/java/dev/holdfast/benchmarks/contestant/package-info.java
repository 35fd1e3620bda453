/** Adapters that give all measured lock libraries the same acquire and release interface. */
@NullMarked
package dev.holdfast.benchmarks.contestant;

import org.jspecify.annotations.NullMarked;
