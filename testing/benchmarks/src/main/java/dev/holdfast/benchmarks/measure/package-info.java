/** The measurements of a slice, with their encoding and aggregation. */
@NullMarked
package dev.holdfast.benchmarks.measure;

import org.jspecify.annotations.NullMarked;
