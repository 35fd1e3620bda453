/** {@code dev/soak}: a long, light run that detects growth in heap, threads and store keys. */
@NullMarked
package dev.holdfast.verification.soak;

import org.jspecify.annotations.NullMarked;
