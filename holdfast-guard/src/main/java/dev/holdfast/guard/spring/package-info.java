/**
 * The guards of {@link dev.holdfast.guard.jdbc} for users of Spring's {@code JdbcTemplate}. Needs
 * {@code spring-jdbc}, which is not a transitive dependency.
 */
@NullMarked
package dev.holdfast.guard.spring;

import org.jspecify.annotations.NullMarked;
