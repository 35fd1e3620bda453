package dev.holdfast.jdbc;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs a test with a {@link StoreFixture} for each database. {@code -Ddatabases=POSTGRESQL,MARIADB}
 * selects some; the default run of {@code dev/test} selects PostgreSQL.
 */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@ParameterizedTest(name = "{0}")
@MethodSource("dev.holdfast.jdbc.StoreFixture#ofSelectedDatabases")
@interface OnEachDatabase {}
