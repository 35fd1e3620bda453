package dev.holdfast.spring.boot;

import java.time.Duration;
import org.springframework.boot.context.properties.ConfigurationProperties;
import org.springframework.boot.context.properties.bind.DefaultValue;

/**
 * The properties {@code holdfast.fencing.*}, for {@code @Locked(fenced = true)} methods.
 *
 * @param maxWait The longest wait of a fenced method for the database row that stores its lock's
 *     fencing token, or for a read replica to catch up.
 * @param idleTimeout How long a fenced transaction may be idle before the database ends it. 0 means
 *     the session TTL if the lock is in the same database, and otherwise no limit.
 */
@ConfigurationProperties("holdfast.fencing")
public record HoldfastFencingProperties(
    @DefaultValue("5s") Duration maxWait, @DefaultValue("0") Duration idleTimeout) {}
