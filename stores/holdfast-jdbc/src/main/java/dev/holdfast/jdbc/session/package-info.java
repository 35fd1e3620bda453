/**
 * Sessions: opening, renewal, revocation delivery and recovery after a failover. {@code LeaseFence}
 * checks a lease of a session in a transaction of the application.
 */
@NullMarked
package dev.holdfast.jdbc.session;

import org.jspecify.annotations.NullMarked;
