package dev.holdfast.guard.jdbc;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs a parameterized test on each database, including MySQL if it is available. */
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@MethodSource("dev.holdfast.guard.jdbc.GuardDatabase#available")
public @interface EachDatabase {}
