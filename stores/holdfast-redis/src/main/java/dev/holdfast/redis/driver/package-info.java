/** Adapts the Lettuce driver. */
@NullMarked
package dev.holdfast.redis.driver;

import org.jspecify.annotations.NullMarked;
