package dev.holdfast.redis.topology;

import dev.holdfast.spi.Endpoint;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * What one sentinel reports about the primary.
 *
 * @param primary the primary, which is the new one as soon as the sentinel has seen its promotion
 * @param epoch the configuration epoch, which every failover raises; 0 if it is not reported
 * @param outgoing the server that this sentinel is failing over; null if it reports none
 * @param idle whether it reports that it runs no failover; false if that query was refused
 * @param replicas how many replicas it knows; empty if that query was refused
 */
record SentinelReply(
    Endpoint primary,
    long epoch,
    @Nullable Endpoint outgoing,
    boolean idle,
    OptionalInt replicas) {}
