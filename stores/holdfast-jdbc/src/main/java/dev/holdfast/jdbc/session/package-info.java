/** Sessions: opening, renewal, revocation delivery and recovery after a failover. */
@NullMarked
package dev.holdfast.jdbc.session;

import org.jspecify.annotations.NullMarked;
