package dev.holdfast.spring.boot;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The property {@code holdfast.leak-threshold}.
 *
 * @param leakThreshold How long a lease may be held before a warning shows where it was acquired; 0
 *     disables the warning.
 */
@ConfigurationProperties("holdfast")
public record HoldfastLeakProperties(@DefaultValue("0s") Duration leakThreshold) {}
