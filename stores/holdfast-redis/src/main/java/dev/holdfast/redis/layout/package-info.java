/** The data layout in Redis: key names and value formats. Internal. */
@NullMarked
package dev.holdfast.redis.layout;

import org.jspecify.annotations.NullMarked;
