/** Clients in a JVM that starts slowly. */
@NullMarked
package dev.holdfast.verification.start;

import org.jspecify.annotations.NullMarked;
