/** Adapts Lettuce: configuration, dialing, command encoding and timeouts. Internal. */
@NullMarked
package dev.holdfast.redis.driver;

import org.jspecify.annotations.NullMarked;
