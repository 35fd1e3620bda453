/** Parses what a server reports about itself, and checks that it can hold locks. Internal. */
@NullMarked
package dev.holdfast.redis.server;

import org.jspecify.annotations.NullMarked;
