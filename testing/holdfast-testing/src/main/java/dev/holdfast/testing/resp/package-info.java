/** Framing, parsing and encoding of the Redis protocol (RESP). */
@NullMarked
package dev.holdfast.testing.resp;

import org.jspecify.annotations.NullMarked;
