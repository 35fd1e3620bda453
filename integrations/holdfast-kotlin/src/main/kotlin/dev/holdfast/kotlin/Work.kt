package dev.holdfast.kotlin

import dev.holdfast.spring.reactive.CallersTransaction
import dev.holdfast.spring.reactive.LockedWork
import kotlinx.coroutines.reactor.ReactorContext
import reactor.util.context.Context
import java.util.concurrent.CompletableFuture
import kotlin.coroutines.CoroutineContext
import kotlin.coroutines.EmptyCoroutineContext

private val HAS_SPRING_AND_REACTOR =
    listOf("dev.holdfast.spring.reactive.LockedWork", "kotlinx.coroutines.reactor.ReactorContext")
        .all { runCatching { Class.forName(it, false, Work::class.java.classLoader) }.isSuccess }

/**
 * Tracks the reactive writes of a block, so that its lock is not released while one is in flight.
 * This base class does nothing. If holdfast-spring and Reactor are on the class path, [of] returns
 * a subclass that delegates to [LockedWork].
 */
internal open class Work {
    /** The block's context element, which passes this tracker to the publishers that it awaits. */
    open val context: CoroutineContext get() = EmptyCoroutineContext

    /** Warns and returns the name of the caller's reactive transaction, if that commits too late. */
    open fun checkCallersTransaction(methodName: String?): String? = null

    /** Keeps a web client's disconnect from cancelling the block. Await it before the block. */
    open fun deferDisconnect(): CompletableFuture<*> = CompletableFuture.completedFuture(null)

    /** Reports the end of the block. The result completes when the lock may be released. */
    open fun end(completed: Boolean): CompletableFuture<*> = CompletableFuture.completedFuture(null)

    companion object {
        val UNTRACKED = Work()

        fun of(caller: CoroutineContext): Work =
            if (HAS_SPRING_AND_REACTOR) ReactiveWork(caller) else UNTRACKED
    }
}

private class ReactiveWork(caller: CoroutineContext) : Work() {
    private val reactor = caller[ReactorContext]?.context ?: Context.empty()
    private val work = LockedWork(reactor)

    override val context: CoroutineContext = ReactorContext(work.addTo(reactor))

    override fun checkCallersTransaction(methodName: String?) =
        CallersTransaction.check(reactor, methodName)

    override fun deferDisconnect(): CompletableFuture<*> = work.deferDisconnect()

    override fun end(completed: Boolean): CompletableFuture<*> = work.end(completed)
}
