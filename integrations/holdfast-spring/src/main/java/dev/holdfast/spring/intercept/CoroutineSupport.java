package dev.holdfast.spring.intercept;

import dev.holdfast.LockClient;

/**
 * Runs {@code @Locked} functions in Kotlin coroutines. It is a service that {@code holdfast-kotlin}
 * provides, so that this module needs no Kotlin.
 */
public interface CoroutineSupport {

  /**
   * Calls a {@code suspend} function.
   *
   * @param call the call
   * @return the {@code Mono} that Spring's proxy awaits
   */
  Object invokeSuspending(CoroutineCall call);

  /**
   * Calls a function that returns a {@code Flow}.
   *
   * @param call the call
   * @return a flow that holds the lock during each collection
   */
  Object lockedFlow(CoroutineCall call);

  /**
   * Whether the coroutine on the calling thread holds a lock that conflicts with this request.
   *
   * @param client the lock's client
   * @param name the lock's name
   * @param exclusive false for the read lock
   * @return false outside coroutines
   */
  boolean conflicts(LockClient client, String name, boolean exclusive);
}
