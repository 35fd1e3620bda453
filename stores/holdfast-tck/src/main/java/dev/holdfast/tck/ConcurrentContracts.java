package dev.holdfast.tck;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.platform.suite.api.ConfigurationParameter;

/**
 * Runs four tests of a {@link StoreContracts} or {@link SessionContracts} suite at a time, so that
 * their waits for expiry overlap. Each running test gets its own {@link StoreUnderTest}, so the
 * instances must not share a server or a key prefix.
 */
@Target(ElementType.TYPE)
@Retention(RetentionPolicy.RUNTIME)
@ConfigurationParameter(key = "junit.jupiter.execution.parallel.enabled", value = "true")
@ConfigurationParameter(key = "junit.jupiter.execution.parallel.mode.default", value = "concurrent")
@ConfigurationParameter(key = "junit.jupiter.execution.parallel.config.strategy", value = "fixed")
@ConfigurationParameter(
    key = "junit.jupiter.execution.parallel.config.fixed.parallelism",
    value = "4")
// A fork-join pool would start another test whenever one blocks on a future.
@ConfigurationParameter(
    key = "junit.jupiter.execution.parallel.config.executor-service",
    value = "worker_thread_pool")
public @interface ConcurrentContracts {}
