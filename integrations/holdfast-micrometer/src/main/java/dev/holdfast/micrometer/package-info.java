/** Micrometer meters and observations for a lock client. */
@NullMarked
package dev.holdfast.micrometer;

import org.jspecify.annotations.NullMarked;
