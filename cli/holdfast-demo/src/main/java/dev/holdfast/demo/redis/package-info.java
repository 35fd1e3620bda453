/** Direct access to Redis, for the naive lock and for controlling the demos' servers. */
@NullMarked
package dev.holdfast.demo.redis;

import org.jspecify.annotations.NullMarked;
