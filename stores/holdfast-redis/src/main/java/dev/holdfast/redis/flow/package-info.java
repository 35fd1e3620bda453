/** Paces the renewals of layouts that have one expiring key per lock. Internal. */
@NullMarked
package dev.holdfast.redis.flow;

import org.jspecify.annotations.NullMarked;
