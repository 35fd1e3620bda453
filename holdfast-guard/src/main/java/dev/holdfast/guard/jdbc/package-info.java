/**
 * Fencing-token checks for relational databases, over plain JDBC. {@link
 * dev.holdfast.guard.jdbc.JdbcGuard} stores the highest accepted tokens in a separate table; {@link
 * dev.holdfast.guard.jdbc.FencedTable} stores them in a column of the protected table.
 */
@NullMarked
package dev.holdfast.guard.jdbc;

import org.jspecify.annotations.NullMarked;
