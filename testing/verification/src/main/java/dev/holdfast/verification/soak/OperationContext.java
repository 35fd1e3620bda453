package dev.holdfast.verification.soak;

import dev.holdfast.LockClient;
import java.util.Queue;

/**
 * The inputs of one {@link Operation}.
 *
 * @param client the client that performs the operation
 * @param otherClient another client, for contention
 * @param name an unused name
 * @param cleanup collects deletions, which the worker retries until the store confirms them
 */
record OperationContext(
    LockClient client, LockClient otherClient, String name, Queue<Runnable> cleanup) {}
