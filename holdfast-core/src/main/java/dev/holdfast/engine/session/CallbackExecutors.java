package dev.holdfast.engine.session;

import java.util.concurrent.Executor;

/**
 * The client's own executors, one per kind of task, so that no kind starves another.
 *
 * @param results completes the futures of acquisitions and latches
 * @param releases completes the futures of releases; separate because a callback that runs in
 *     {@code results} may wait for a release
 * @param events runs loss callbacks and listeners
 * @param interrupts interrupts the threads that have lost a lock, and also fetches credentials;
 *     used even if the application supplies an executor
 * @param dispatch submits tasks to the application's executor, in order
 */
public record CallbackExecutors(
    Executor results, Executor releases, Executor events, Executor interrupts, Executor dispatch) {}
