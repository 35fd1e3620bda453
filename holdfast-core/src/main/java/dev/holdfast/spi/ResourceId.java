package dev.holdfast.spi;

/**
 * Identifies a lock, semaphore or latch. Resources of different kinds are independent, even if they
 * have the same name.
 *
 * @param kind the resource type
 * @param name the name as the application gave it, valid Unicode
 */
public record ResourceId(ResourceKind kind, String name) {}
