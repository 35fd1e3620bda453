/** Checks a lease against its lock's row, in a transaction of the application. */
@NullMarked
package dev.holdfast.jdbc.fence;

import org.jspecify.annotations.NullMarked;
