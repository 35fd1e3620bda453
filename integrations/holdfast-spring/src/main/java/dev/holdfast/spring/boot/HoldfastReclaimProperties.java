package dev.holdfast.spring.boot;

import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The property {@code holdfast.redis.longest-ttl}.
 *
 * @param longestTtl Longest session TTL of any client. If all clients set it, holders keep their
 *     locks through a restart or failover of Redis; 0 turns reclaiming off. Overrides the option in
 *     the address.
 */
@ConfigurationProperties("holdfast.redis")
public record HoldfastReclaimProperties(@Nullable Duration longestTtl) {}
