package dev.holdfast.spi;

/**
 * Identifies a lock, semaphore or latch. Resources of different kinds never share records.
 *
 * @param kind the resource type
 * @param name the name as the application gave it, valid Unicode
 */
public record ResourceId(ResourceKind kind, String name) {}
