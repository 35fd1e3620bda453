/**
 * Operations that need no session: inspection, listing, revocation, and removing the keys of dead
 * sessions. Internal.
 */
@NullMarked
package dev.holdfast.redis.admin;

import org.jspecify.annotations.NullMarked;
