package dev.holdfast.spi;

/**
 * A snapshot of a semaphore's permits.
 *
 * @param capacity the total
 * @param available the total minus the permits held; can be negative after a reduction
 */
public record Permits(int capacity, int available) {}
