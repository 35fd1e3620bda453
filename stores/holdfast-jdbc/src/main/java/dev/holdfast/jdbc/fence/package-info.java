/** Marks the transaction of a {@code JdbcFence}, and rolls it back if it must not commit. */
@NullMarked
package dev.holdfast.jdbc.fence;

import org.jspecify.annotations.NullMarked;
