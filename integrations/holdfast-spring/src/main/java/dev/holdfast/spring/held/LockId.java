package dev.holdfast.spring.held;

import dev.holdfast.LockClient;

/** Identifies a lock, or the semaphore of the same name. */
public record LockId(LockClient client, String name, boolean permit) {}
