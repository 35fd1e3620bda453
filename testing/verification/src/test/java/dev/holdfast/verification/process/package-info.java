/** Tests with client processes that are killed, paused or shut down. */
@NullMarked
package dev.holdfast.verification.process;

import org.jspecify.annotations.NullMarked;
