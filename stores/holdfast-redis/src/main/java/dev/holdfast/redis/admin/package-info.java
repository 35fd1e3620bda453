/** Inspects, lists, revokes and sweeps locks. */
@NullMarked
package dev.holdfast.redis.admin;

import org.jspecify.annotations.NullMarked;
