/** A simulated network delay between the measured clients and their server. */
@NullMarked
package dev.holdfast.benchmarks.network;

import org.jspecify.annotations.NullMarked;
