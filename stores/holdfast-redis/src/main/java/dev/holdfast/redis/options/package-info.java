/** Parses and validates Redis addresses. Internal. */
@NullMarked
package dev.holdfast.redis.options;

import org.jspecify.annotations.NullMarked;
