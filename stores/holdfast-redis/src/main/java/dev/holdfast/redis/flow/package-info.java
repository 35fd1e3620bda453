/**
 * Paces lock renewals in the storage formats that have one expiring key per lock, such as
 * Redlock's. Internal.
 */
@NullMarked
package dev.holdfast.redis.flow;

import org.jspecify.annotations.NullMarked;
