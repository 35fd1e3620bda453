package dev.holdfast.kotlin.spring

import dev.holdfast.LockNotAcquiredException
import dev.holdfast.kotlin.Holds
import dev.holdfast.kotlin.Section
import dev.holdfast.spring.intercept.CoroutineCall
import dev.holdfast.spring.intercept.WaitObserver
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.ThreadContextElement
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.reactor.ReactorContext
import kotlinx.coroutines.reactor.awaitSingleOrNull
import kotlinx.coroutines.reactor.mono
import kotlinx.coroutines.withContext
import org.springframework.core.CoroutinesUtils
import reactor.core.Disposable
import reactor.core.publisher.Mono
import reactor.util.context.Context
import kotlin.coroutines.AbstractCoroutineContextElement
import kotlin.coroutines.Continuation
import kotlin.coroutines.CoroutineContext

/**
 * Runs a `suspend` function under its lock. A Spring proxy represents such a call as a `Mono`: each
 * advice receives a `Mono` from the next advice and returns one, and the proxy awaits the result.
 */
internal fun lockedMono(call: CoroutineCall): Any {
    val caller = (call.arguments().last() as Continuation<*>).context
    val enclosing = Holds.of(caller)
    return mono(caller.minusKey(Job)) {
        val reactor = caller[ReactorContext]?.context ?: Context.empty()
        val observation = reactor.getOrDefault<Any>(WaitObserver.OBSERVATION_KEY, null)
        val section = Section(LockedRequest(call, observation), enclosing)
        try {
            section.execute { proceed(call, section) }
        } catch (busy: LockNotAcquiredException) {
            if (section.began || !call.handlesBusyLock()) {
                throw busy
            }
            invokeFallback(call, busy, Holds(enclosing))
        }
    }
}

/**
 * Calls the function, and waits until it and its inner advice, such as a transaction, have ended.
 *
 * If the caller is cancelled, this cancels the function's own job and keeps waiting. Cancelling the
 * subscription to the `Mono` instead would return at once, and the lock would be released while the
 * function is still running.
 */
private suspend fun proceed(call: CoroutineCall, section: Section): Any? {
    val context = currentCoroutineContext()
    val function = FunctionJob()
    val arguments = call.arguments()
    // Pass the function's context in a dummy continuation. Spring only reads the context from this
    // argument and never resumes it.
    arguments[arguments.lastIndex] = Continuation<Any?>(context + section.context() + function) {}
    val result = call.proceed(arguments, section.leaseFor(call))
    val cancellation = Job(context[Job])
    cancellation.invokeOnCompletion { cause -> cause?.let(function::cancel) }
    try {
        return withContext(NonCancellable + section.work.context) { await(result) }
    } finally {
        cancellation.complete()
    }
}

private suspend fun invokeFallback(
    call: CoroutineCall,
    busy: LockNotAcquiredException,
    holds: Holds,
): Any? {
    val declaration = call.locks().method().declaration()
    val fallback = declaration.fallback() ?: return null
    val arguments = declaration.declaredArguments(call.arguments()).toMutableList()
    if (fallback.parameterCount > arguments.size) {
        arguments.add(arguments.lastIndex, busy)
    }
    val context = currentCoroutineContext().minusKey(Job) + holds
    return await(
        CoroutinesUtils.invokeSuspendingFunction(
            context,
            fallback,
            checkNotNull(call.cycle().invocation().getThis()),
            *arguments.toTypedArray(),
        ),
    )
}

/** Awaits a `Mono`. Advice such as a cache may return a plain value, which is returned as is. */
private suspend fun await(result: Any?): Any? =
    if (result is Mono<*>) result.awaitSingleOrNull() else result

/**
 * A context element that captures the job in which Spring runs the function, so that it can be
 * cancelled. That job has no parent, so the caller's cancellation does not reach it.
 *
 * The first `Mono` coroutine that runs with this element is the function's job. Retry advice starts
 * a new job after the previous one has completed, and the new job is then captured.
 */
private class FunctionJob :
    AbstractCoroutineContextElement(FunctionJob),
    ThreadContextElement<Unit> {
    // Both are guarded by this.
    private var job: Job? = null
    private var cancellation: CancellationException? = null

    /** Cancels the job, now or when it starts. */
    fun cancel(cause: Throwable) {
        val reason = cause as? CancellationException ?: CancellationException(cause.message, cause)
        synchronized(this) {
            cancellation = reason
            job
        }?.cancel(reason)
    }

    override fun updateThreadContext(context: CoroutineContext) {
        // Ignore coroutines that the function itself starts. Only the coroutine of a Mono is
        // Disposable, because it also serves as the Mono's subscription.
        val running = context[Job]?.takeIf { it is Disposable } ?: return
        synchronized(this) {
            if (job?.isCompleted == false) {
                return
            }
            job = running
            cancellation
        }?.let(running::cancel)
    }

    override fun restoreThreadContext(context: CoroutineContext, oldState: Unit) {}

    companion object Key : CoroutineContext.Key<FunctionJob>
}
