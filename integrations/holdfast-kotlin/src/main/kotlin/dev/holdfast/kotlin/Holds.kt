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
    /**
     * Completes when the grant is lost. It is a job because a nested call must remove its listener
     * when it ends, and a lease's own listeners cannot be removed.
     */
    val lost: CompletableJob = Job().also { job -> acquisition.onLost { job.complete() } }
}

/**
 * One lock or semaphore that a [Section] (one execution of a locked block) holds.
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
    /** Makes concurrent nested calls take turns: each locks it while it uses this hold. */
    val turn = Mutex()
}

/**
 * A context element with the holds of the sections that enclose a coroutine. Immutable. A coroutine
 * can outlive those sections, so [open] omits the holds of sections whose block has ended.
 */
internal class Holds(private val all: List<Hold>) :
    AbstractCoroutineContextElement(Holds),
    ThreadContextElement<Holds?> {
    fun open(): List<Hold> = all.filter { it.section.isOpen }

    override fun updateThreadContext(context: CoroutineContext): Holds? =
        running.get().also { running.set(this) }

    override fun restoreThreadContext(context: CoroutineContext, oldState: Holds?) =
        if (oldState == null) running.remove() else running.set(oldState)

    /** A value that a locked flow is emitting, described by the holds of its emitter. */
    private class Emission(val section: Section, val holds: List<Hold>)

    companion object Key : CoroutineContext.Key<Holds> {
        private val running = ThreadLocal<Holds?>()

        /** The emissions in progress, keyed by the job in which the flow's section runs. */
        private val emissions = ConcurrentHashMap<Job, Emission>()

        /**
         * Returns the open holds of the coroutine with this context. If it is collecting a locked
         * flow, they include the holds of the flow's emitter; see [emitAll].
         */
        @OptIn(ExperimentalCoroutinesApi::class)
        fun of(context: CoroutineContext): List<Hold> {
            val inherited = context[Holds]?.open().orEmpty()
            if (emissions.isEmpty()) {
                return inherited
            }
            val collected = generateSequence(context[Job]) { it.parent }
                .mapNotNull(emissions::get)
                // Only the collector may use an emission's holds. The flow's own coroutines also
                // descend from the section's job; skip them by their inherited holds.
                .filter { emission -> inherited.none { it.section === emission.section } }
                .flatMap { it.holds }
            return (inherited + collected.filter { it.section.isOpen }).distinct()
        }

        /**
         * Emits the values of [work], which runs with the holds of [section]. The emitter waits for
         * the collector, so the collector is allowed to reenter the emitter's holds. A flow must
         * not change its collector's context, so the holds cannot be passed there. Instead they are
         * put in [emissions] while each value is emitted, and [of] finds them through the
         * collector's job.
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
