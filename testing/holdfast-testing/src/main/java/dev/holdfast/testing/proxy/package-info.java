/** A TCP proxy that injects network faults. */
@NullMarked
package dev.holdfast.testing.proxy;

import org.jspecify.annotations.NullMarked;
