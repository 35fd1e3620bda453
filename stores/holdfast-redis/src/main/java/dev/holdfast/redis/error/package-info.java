/** Failures of Redis calls, and their translation to public exceptions. Internal. */
@NullMarked
package dev.holdfast.redis.error;

import org.jspecify.annotations.NullMarked;
