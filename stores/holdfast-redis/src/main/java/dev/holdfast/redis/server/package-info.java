/** What a server reports about itself, and warnings about unsafe settings. */
@NullMarked
package dev.holdfast.redis.server;

import org.jspecify.annotations.NullMarked;
