/** Benchmarks that compare Holdfast with other lock libraries. */
@NullMarked
package dev.holdfast.benchmarks;

import org.jspecify.annotations.NullMarked;
