/** Sessions: their state, lock and permit operations, renewal and push messages. Internal. */
@NullMarked
package dev.holdfast.redis.session;

import org.jspecify.annotations.NullMarked;
