/** The options of a Redis address. */
@NullMarked
package dev.holdfast.redis.options;

import org.jspecify.annotations.NullMarked;
