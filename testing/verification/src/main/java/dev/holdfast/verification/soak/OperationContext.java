package dev.holdfast.verification.soak;

import dev.holdfast.LockClient;
import java.util.Queue;

/**
 * The inputs of one {@link Operation}.
 *
 * @param client the client that performs the operation
 * @param otherClient a second client, for contention
 * @param name an unused name for the lock, semaphore or latch
 * @param cleanup collects the deletions of semaphores and latches, which the worker retries until
 *     they succeed
 */
record OperationContext(
    LockClient client, LockClient otherClient, String name, Queue<Runnable> cleanup) {}
