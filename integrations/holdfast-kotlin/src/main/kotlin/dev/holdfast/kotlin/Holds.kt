package dev.holdfast.kotlin

import dev.holdfast.Lease
import kotlinx.coroutines.CompletableJob
import kotlinx.coroutines.ExperimentalCoroutinesApi
import kotlinx.coroutines.Job
import kotlinx.coroutines.ThreadContextElement
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.FlowCollector
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.job
import kotlinx.coroutines.sync.Mutex
import java.util.concurrent.ConcurrentHashMap
import kotlin.coroutines.AbstractCoroutineContextElement
import kotlin.coroutines.CoroutineContext

/** What the store has granted to one call. Nested calls share it. */
internal class Grant(val acquisition: Acquisition<*>) {
    /** Unlike the lease's own listeners, those of a job can be removed when a nested call ends. */
    val lost: CompletableJob = Job().also { job -> acquisition.onLost { job.complete() } }
}

/**
 * One lock or semaphore that a section holds.
 *
 * @property depth how many enclosing sections hold it too
 */
internal class Hold(
    val section: Section,
    val claim: Claim,
    val grant: Grant,
    val lease: Lease?,
    val depth: Int,
) {
    /** Locked by the nested call that uses this hold, so that others wait for it. */
    val turn = Mutex()
}

/**
 * The holds of the sections that enclose a coroutine. Immutable. A coroutine can outlive those
 * sections, so only [open] holds count.
 */
internal class Holds(private val all: List<Hold>) :
    AbstractCoroutineContextElement(Holds),
    ThreadContextElement<Holds?> {
    fun open(): List<Hold> = all.filter { it.section.isOpen }

    override fun updateThreadContext(context: CoroutineContext): Holds? =
        running.get().also { running.set(this) }

    override fun restoreThreadContext(context: CoroutineContext, oldState: Holds?) =
        if (oldState == null) running.remove() else running.set(oldState)

    private class Emission(val section: Section, val holds: List<Hold>)

    companion object Key : CoroutineContext.Key<Holds> {
        private val running = ThreadLocal<Holds?>()

        /** One entry for each locked flow that is emitting, under its section's job. */
        private val emissions = ConcurrentHashMap<Job, Emission>()

        /** The open holds of the coroutine with this context. */
        @OptIn(ExperimentalCoroutinesApi::class)
        fun of(context: CoroutineContext): List<Hold> {
            val inherited = context[Holds]?.open().orEmpty()
            if (emissions.isEmpty()) {
                return inherited
            }
            val collected = generateSequence(context[Job]) { it.parent }
                .mapNotNull(emissions::get)
                // A flow's own coroutines are below that job too, but are not its collector.
                .filter { emission -> inherited.none { it.section === emission.section } }
                .flatMap { it.holds }
            return (inherited + collected.filter { it.section.isOpen }).distinct()
        }

        /**
         * Emits the values of [work], which runs with the holds of [section]. The collector may
         * reenter what the emitter holds, since the emitter waits for it. A flow must not change
         * its collector's context, so those holds are found through the job instead.
         */
        suspend fun <T> emitAll(section: Section, work: Flow<T>, collector: FlowCollector<T>) {
            val job = currentCoroutineContext().job
            work.map { it to of(currentCoroutineContext()) }
                .flowOn(section.context())
                .collect { (value, holds) ->
                    emissions[job] = Emission(section, holds)
                    try {
                        collector.emit(value)
                    } finally {
                        emissions.remove(job)
                    }
                }
        }

        /** The open holds of the coroutine that the calling thread is running. */
        fun onThisThread(): List<Hold> = running.get()?.open().orEmpty()
    }
}
