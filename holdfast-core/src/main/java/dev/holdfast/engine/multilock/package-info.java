/** Several locks acquired as one. */
@NullMarked
package dev.holdfast.engine.multilock;

import org.jspecify.annotations.NullMarked;
