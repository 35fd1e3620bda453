/** The SQL store, which keeps locks in PostgreSQL, MariaDB or MySQL. */
@NullMarked
package dev.holdfast.jdbc;

import org.jspecify.annotations.NullMarked;
