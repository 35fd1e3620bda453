/** Waits for running calls at shutdown, and then closes the clients. Not public API. */
@NullMarked
package dev.holdfast.spring.shutdown;

import org.jspecify.annotations.NullMarked;
