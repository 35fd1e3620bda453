/** Listing, revocation, diagnosis and the sweep of unused rows. */
@NullMarked
package dev.holdfast.jdbc.admin;

import org.jspecify.annotations.NullMarked;
