/** Formats benchmark results as text, Markdown tables and a chart. */
@NullMarked
package dev.holdfast.benchmarks.report;

import org.jspecify.annotations.NullMarked;
