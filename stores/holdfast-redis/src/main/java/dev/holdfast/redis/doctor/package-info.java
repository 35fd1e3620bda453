/** The checks of {@code holdfast doctor}. */
@NullMarked
package dev.holdfast.redis.doctor;

import org.jspecify.annotations.NullMarked;
