/** The SQL statements. All methods block. */
@NullMarked
package dev.holdfast.jdbc.table;

import org.jspecify.annotations.NullMarked;
