/** The server checks of {@code holdfast doctor}. Internal. */
@NullMarked
package dev.holdfast.redis.doctor;

import org.jspecify.annotations.NullMarked;
