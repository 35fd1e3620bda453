package dev.holdfast.kotlin

import dev.holdfast.Lease
import dev.holdfast.LockLostException
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.ReentrantWaitException
import dev.holdfast.ReleaseUnknownException
import dev.holdfast.spi.DurationText
import dev.holdfast.store.support.CombinedLease
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.DisposableHandle
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.cancel
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.ensureActive
import kotlinx.coroutines.future.await
import kotlinx.coroutines.isActive
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import kotlinx.coroutines.withTimeoutOrNull
import java.lang.System.Logger.Level
import kotlin.coroutines.CoroutineContext
import kotlin.time.TimeMark
import kotlin.time.TimeSource
import kotlin.time.toKotlinDuration

private val LOGGER = System.getLogger(Section::class.java.name)

/**
 * One execution of a block under locks or permits.
 *
 * For each lock or semaphore that it needs (a [Claim]), a section either reenters the [Hold] of an
 * enclosing section or asks the store.
 *
 * A section counts its users: its block, any cancelled writes that are still in flight, and each
 * nested section that has reentered it. The last user to end releases everything. A nested section
 * can outlive the block if it runs in a coroutine that is not the block's child.
 *
 * Only the coroutine that calls [execute] writes the three lists, [acquisition] and [work]. The
 * last user may be another coroutine; it reads them after it has synchronized on the section.
 *
 * @param isStream whether the block may run forever. If so, a web client's disconnect cancels it at
 *   once; otherwise the cancellation is deferred until the block ends
 */
internal class Section(
    private val request: Request,
    private val enclosing: List<Hold>,
    private val isStream: Boolean = false,
) {
    /** This section's holds, one for each claim, whether acquired or reentered. */
    private val own = mutableListOf<Hold>()

    /** The holds of enclosing sections that this section has reentered. */
    private val reentered = mutableListOf<Hold>()

    /** The holds of enclosing sections whose [Hold.turn] mutex this section has locked. */
    private val turns = mutableListOf<Hold>()

    private var acquisition: Acquisition<*>? = null

    var work = Work.UNTRACKED
        private set

    /** The number of users that have not ended; see the class comment. Guarded by this. */
    private var users = 1

    /** Whether nested calls may still reenter. Written while synchronized on this. */
    @Volatile
    var isOpen = true
        private set

    /** Whether the block has started. */
    var began = false
        private set

    /** The context elements for the block. */
    fun context(): CoroutineContext = Holds(enclosing + own) + work.context

    /** The lease to pass to the block. If it is a [CombinedLease], it gets this [name]. */
    fun lease(name: String): Lease = acquisition?.lease?.takeIf { reentered.isEmpty() }
        ?: CombinedLease.of(name, own.mapNotNull { it.lease })

    /** Acquires the claims, runs [block] and releases them. Losing a claim cancels the block. */
    suspend fun <T> execute(block: suspend () -> T): T {
        val result = runCatching {
            enter()
            runUntilLost(block)
        }
        awaitWrites(result.exceptionOrNull())
        val endError = withContext(NonCancellable) { runCatching { end() } }.exceptionOrNull()
        val failure = result.exceptionOrNull()
        when {
            endError == null || (endError is LockLostException && !request.failsOnLoss) -> {}

            failure == null -> throw endError

            // The caller is still active, so the loss cancelled the block: report the loss.
            failure is CancellationException && currentCoroutineContext().isActive -> throw endError

            failure !is LockLostException -> failure.addSuppressed(endError)
        }
        return result.getOrThrow()
    }

    private suspend fun enter() {
        currentCoroutineContext().ensureActive()
        val deadline = TimeSource.Monotonic.markNow() + request.wait.toKotlinDuration()
        val holds = HashMap<Claim, Hold>()
        val enclosingHolds = enclosing.groupBy { it.claim.resource }
        // All calls lock the turn mutexes in name order, so concurrent calls cannot deadlock.
        for (claim in request.claims.sortedBy { it.resource.name }) {
            enclosingHolds[claim.resource]
                .orEmpty()
                .sortedByDescending { it.depth }
                .firstOrNull { tryReenter(it, claim, deadline) }
                ?.let { holds[claim] = Hold(this, it.claim, it.grant, it.lease, it.depth + 1) }
        }
        val missing = request.claims.filter { it !in holds }
        if (missing.isNotEmpty()) {
            val started = request.acquire(missing, reentered)
            acquisition = started
            started.future.await()
            val grant = Grant(started)
            missing.forEach { holds[it] = Hold(this, it, grant, started.leaseOf(it), depth = 0) }
        }
        request.claims.mapTo(own, holds::getValue)
    }

    /** Reenters [hold]. Returns false if the block of the section that owns it has ended. */
    private suspend fun tryReenter(hold: Hold, claim: Claim, deadline: TimeMark): Boolean {
        if (!hold.section.isOpen) {
            return false
        }
        if (claim.units > hold.claim.units) {
            throw selfDeadlock(hold.claim, claim)
        }
        if (!hold.claim.isRead) {
            awaitTurn(hold, deadline)
        }
        if (!hold.section.tryAddUser()) {
            if (turns.remove(hold)) {
                hold.turn.unlock()
            }
            return false
        }
        reentered += hold
        return true
    }

    private suspend fun awaitTurn(hold: Hold, deadline: TimeMark) {
        if (hold.turn.tryLock()) {
            turns += hold
            return
        }
        withTimeoutOrNull(-deadline.elapsedNow()) {
            hold.turn.lock()
            // Record the turn inside this block: a timeout or a cancellation can discard the
            // block's result after the mutex was locked, and it must still be unlocked later.
            turns += hold
        }
        if (hold !in turns) {
            val resource = hold.claim.resource
            throw LockNotAcquiredException(
                "$resource was not acquired within ${DurationText.of(request.wait)}: another " +
                    "coroutine inside the enclosing block is using it",
                resource.name,
                resource.store,
                null,
            )
        }
    }

    private suspend fun <T> runUntilLost(block: suspend () -> T): T {
        val lossListeners = mutableListOf<DisposableHandle>()
        try {
            return coroutineScope {
                if (request.failsOnLoss) {
                    requireHeld(reentered)
                    own.distinctBy { it.grant }.mapTo(lossListeners) { hold ->
                        hold.grant.lost.invokeOnCompletion {
                            cancel("${hold.claim.resource} was lost")
                        }
                    }
                }
                work = Work.of(coroutineContext)
                if (acquisition != null && request.expectsCommitBeforeRelease) {
                    work.checkCallersTransaction(request.methodName)?.let(request::onEarlyRelease)
                }
                if (!isStream) {
                    work.deferDisconnect().await()
                }
                ensureActive()
                acquisition?.begin()
                began = true
                block()
            }
        } finally {
            lossListeners.forEach { it.dispose() }
        }
    }

    /**
     * Delays the release until the block's cancelled writes have ended. If the block itself was
     * cancelled, a background coroutine does the waiting, so that the caller's timeout still takes
     * effect at once.
     */
    private suspend fun awaitWrites(failure: Throwable?) {
        val writes = work.end(completed = failure == null)
        if (failure !is CancellationException) {
            // Await a copy: cancelling the caller cancels the awaited future, and the original is
            // still needed below.
            runCatching { writes.copy().await() }
        }
        if (!writes.isDone && tryAddUser()) {
            CoroutineScope(Dispatchers.Default).launch {
                writes.await()
                runCatching { removeUser() }.onFailure { LOGGER.log(Level.WARNING, it.message) }
            }
        }
    }

    /** Removes the block as a user of the section, and throws if a claim was lost meanwhile. */
    private suspend fun end() {
        synchronized(this) { isOpen = false }
        // Check before releasing: afterwards, a grant cannot tell whether it had been lost.
        val reenteredCheck = runCatching { requireHeld(reentered) }
        val acquiredCheck = runCatching { requireHeld(own.filter { it.depth == 0 }) }
        val released = removeUser()
        reenteredCheck.getOrThrow()
        // A release reports a loss by itself, so this check is needed only if it was deferred.
        if (!released) {
            acquiredCheck.getOrThrow()
        }
    }

    private fun requireHeld(holds: List<Hold>) = holds.distinctBy { it.grant }.forEach {
        it.grant.acquisition.requireHeld()
    }

    @Synchronized
    private fun tryAddUser(): Boolean {
        if (isOpen) {
            users++
        }
        return isOpen
    }

    /** Removes one user. If it was the last, releases everything and returns true. */
    private suspend fun removeUser(): Boolean {
        if (synchronized(this) { --users } > 0) {
            return false
        }
        val outcomes = mutableListOf(runCatching { release() })
        turns.forEach { it.turn.unlock() }
        reentered.mapTo(outcomes) { runCatching<Unit> { it.section.removeUser() } }
        outcomes.forEach { it.getOrThrow() }
        return true
    }

    private suspend fun release() {
        val acquisition = acquisition ?: return
        // If the request is still pending, withdraw it; the client then releases any grant that
        // arrives late. If the request has failed, there is nothing to release.
        if (acquisition.future.cancel(true) || acquisition.future.isCompletedExceptionally) {
            return
        }
        try {
            acquisition.release(began).await()
        } catch (unknown: ReleaseUnknownException) {
            // The store did not confirm the release. Only log that: the block held its claims to
            // the end, and the client retries the release in the background.
            LOGGER.log(Level.WARNING, unknown.message)
        }
    }
}

private fun selfDeadlock(held: Claim, wanted: Claim): ReentrantWaitException {
    val resource = held.resource
    val problem =
        if (resource.isSemaphore) {
            "holds ${held.units} of its permits and could wait for itself to get " +
                "${wanted.units}; request them all in the outer call"
        } else {
            "holds the read lock and would wait for itself to acquire the write lock; " +
                "use the write lock in the outer call"
        }
    val message = "$resource: this coroutine $problem"
    return ReentrantWaitException(message, resource.name, resource.store, null)
}
