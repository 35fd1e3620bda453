/** Applies changes to rows with compare-and-set, and derives session events from committed rows. */
@NullMarked
package dev.holdfast.jdbc.commit;

import org.jspecify.annotations.NullMarked;
