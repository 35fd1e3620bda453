/** Operations that need no session: inspection, listing, revocation and the sweep. Internal. */
@NullMarked
package dev.holdfast.redis.admin;

import org.jspecify.annotations.NullMarked;
