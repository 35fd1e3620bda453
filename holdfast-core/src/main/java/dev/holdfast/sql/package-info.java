/**
 * The SQL dialect that the guards, the SQL store's fence and fenced methods share. Not public API.
 */
@NullMarked
package dev.holdfast.sql;

import org.jspecify.annotations.NullMarked;
