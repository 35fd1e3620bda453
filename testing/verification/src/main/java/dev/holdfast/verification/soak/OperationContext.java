package dev.holdfast.verification.soak;

import dev.holdfast.LockClient;
import java.util.Queue;

/**
 * What one {@link Operation} works with.
 *
 * @param client the client that acts
 * @param rival another client, for contention
 * @param name a new name
 * @param cleanup takes deletions, which the worker repeats until the store confirms them
 */
record OperationContext(
    LockClient client, LockClient rival, String name, Queue<Runnable> cleanup) {}
