/**
 * Protects commits with the lease and the database's own lock, without a table. Start at {@code
 * CommitGuard}. Not public API.
 */
@NullMarked
package dev.holdfast.guard.fence.lease;

import org.jspecify.annotations.NullMarked;
