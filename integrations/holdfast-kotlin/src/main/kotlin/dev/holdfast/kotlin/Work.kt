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

/** The operations of [LockedWork], which do nothing without its optional libraries. */
internal open class Work {
    /** Makes the work known to the publishers that the block awaits. */
    open val context: CoroutineContext get() = EmptyCoroutineContext

    open fun checkCallersTransaction(methodName: String?) {}

    open fun deferDisconnect(): CompletableFuture<*> = CompletableFuture.completedFuture(null)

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
