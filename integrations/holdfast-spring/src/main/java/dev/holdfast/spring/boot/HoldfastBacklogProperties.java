package dev.holdfast.spring.boot;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The property {@code holdfast.max-backlog}.
 *
 * @param maxBacklog How many acquisitions may be pending before further ones are refused. Defaults
 *     to one per 8 KiB of the maximum heap.
 */
@ConfigurationProperties("holdfast")
public record HoldfastBacklogProperties(@Nullable Integer maxBacklog) {}
