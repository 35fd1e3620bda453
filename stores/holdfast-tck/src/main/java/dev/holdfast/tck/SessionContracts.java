package dev.holdfast.tck;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.platform.suite.api.IncludeClassNamePatterns;
import org.junit.platform.suite.api.SelectPackages;
import org.junit.platform.suite.api.Suite;

/**
 * Runs only the contract tests in {@code dev.holdfast.tck.session}, which call the store SPI
 * directly, without a lock client. Use it for a variant of a store when only the SPI implementation
 * differs and the original already passes the full {@link StoreContracts} suite. As with {@link
 * StoreContracts}, the annotated class is empty and names the store in a configuration parameter.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@Suite
@SelectPackages("dev.holdfast.tck.session")
@IncludeClassNamePatterns(".*Contract")
public @interface SessionContracts {}
