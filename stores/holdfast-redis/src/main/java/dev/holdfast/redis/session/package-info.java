/** Sessions in a shard: their requests, renewals and push messages. */
@NullMarked
package dev.holdfast.redis.session;

import org.jspecify.annotations.NullMarked;
