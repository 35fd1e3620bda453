/** The Redis store and its provider. */
@NullMarked
package dev.holdfast.redis;

import org.jspecify.annotations.NullMarked;
