package dev.holdfast.kotlin.spring

import dev.holdfast.LockClient
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.kotlin.Holds
import dev.holdfast.kotlin.Section
import dev.holdfast.spring.intercept.CoroutineCall
import dev.holdfast.spring.intercept.CoroutineSupport
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.emitAll
import kotlinx.coroutines.flow.emptyFlow
import kotlinx.coroutines.flow.flow

/**
 * Runs `@Locked` functions that suspend or return a `Flow`. Each execution is a [Section], which
 * acquires the locks, runs the function and releases them.
 *
 * An application that uses only flows may not have Reactor, so this class must not refer to Reactor
 * types. The code that needs them is in [lockedMono].
 */
internal class LockedCoroutines : CoroutineSupport {
    override fun invokeSuspending(call: CoroutineCall): Any = lockedMono(call)

    override fun lockedFlow(call: CoroutineCall): Flow<Any?> = flow {
        val enclosing = Holds.of(currentCoroutineContext())
        val request = LockedRequest(call, null)
        val section = Section(request, enclosing, isStream = true)
        try {
            section.execute {
                val work = asFlow(call.proceed(call.arguments(), section.leaseFor(call)))
                Holds.emitAll(section, work, this)
            }
        } catch (busy: LockNotAcquiredException) {
            if (section.began || !call.handlesBusyLock()) {
                throw busy
            }
            emitAll(asFlow(call.invokeFallback(busy)))
        }
    }

    override fun conflicts(client: LockClient, name: String, exclusive: Boolean): Boolean {
        val holds = Holds.onThisThread().ifEmpty { return false }
        val resource = resource(client, name, isSemaphore = false)
        return holds.any {
            it.claim.resource == resource && (exclusive || !it.claim.isRead)
        }
    }

    private fun asFlow(result: Any?): Flow<Any?> = result as Flow<Any?>? ?: emptyFlow()
}
