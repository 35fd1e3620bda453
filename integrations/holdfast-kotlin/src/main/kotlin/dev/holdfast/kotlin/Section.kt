package dev.holdfast.kotlin

import dev.holdfast.Lease
import dev.holdfast.LockLostException
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.ReentrantWaitException
import dev.holdfast.ReleaseUnknownException
import dev.holdfast.spi.DurationText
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
 * For each claim, a section either reenters the hold of an enclosing section or asks the store. It
 * releases everything when its block, the block's cancelled writes and all sections that have
 * reentered it have ended. Those can end later than the block if they run in a coroutine that is not
 * its child.
 *
 * The coroutine that calls [execute] writes the lists, the acquisition and the work. The coroutine
 * that ends last reads them, after it has synchronized on the section.
 *
 * @param isStream whether the block may be endless, so that a client's disconnect must cancel it
 */
internal class Section(
    private val request: Request,
    private val enclosing: List<Hold>,
    private val isStream: Boolean = false,
) {
    private val own = mutableListOf<Hold>()
    private val reentered = mutableListOf<Hold>()
    private val turns = mutableListOf<Hold>()
    private var acquisition: Acquisition<*>? = null

    var work = Work.UNTRACKED
        private set

    /** The block, its cancelled writes, and reentering sections. Guarded by this. */
    private var users = 1

    /** Whether nested calls may still reenter. Written under the lock of this. */
    @Volatile
    var isOpen = true
        private set

    /** Whether the block has started. */
    var began = false
        private set

    /** The context elements for the block. */
    fun context(): CoroutineContext = Holds(enclosing + own) + work.context

    /** The lease for the block, which is called [name] if it combines several. */
    fun lease(name: String): Lease = acquisition?.lease?.takeIf { reentered.isEmpty() }
        ?: own.mapNotNull { it.lease }.let { it.singleOrNull() ?: CombinedLease(name, it) }

    /** Acquires the claims, runs [block] in a scope that a loss cancels, and releases them. */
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

            // The block was cancelled because of the loss, and the caller was not.
            failure is CancellationException && currentCoroutineContext().isActive -> throw endError

            failure !is LockLostException -> failure.addSuppressed(endError)
        }
        return result.getOrThrow()
    }

    private suspend fun enter() {
        currentCoroutineContext().ensureActive()
        val deadline = TimeSource.Monotonic.markNow() + request.wait.toKotlinDuration()
        val holds = HashMap<Claim, Hold>()
        // One order of turns for all calls, so that concurrent ones cannot deadlock.
        for (claim in request.claims.sortedBy { it.resource.name }) {
            enclosing
                .filter { it.claim.resource == claim.resource }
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

    /** Returns false if the hold's block has ended. */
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
            // Recorded here, because a timeout or a cancellation can still discard the result.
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
                    work.checkCallersTransaction(request.methodName)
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
     * Keeps the claims until the block's cancelled writes have ended. After a cancellation, that
     * happens in the background, so that a timeout still takes effect at once.
     */
    private suspend fun awaitWrites(failure: Throwable?) {
        val writes = work.end(completed = failure == null)
        if (failure !is CancellationException) {
            // Awaits a copy, since a cancellation of the caller cancels the future.
            runCatching { writes.copy().await() }
        }
        if (!writes.isDone && tryAddUser()) {
            CoroutineScope(Dispatchers.Default).launch {
                writes.await()
                runCatching { removeUser() }.onFailure { LOGGER.log(Level.WARNING, it.message) }
            }
        }
    }

    /** Ends the block's use of the section, and throws if it has not been protected throughout. */
    private suspend fun end() {
        synchronized(this) { isOpen = false }
        // Checked first, because a grant that is released can no longer tell.
        val reenteredCheck = runCatching { requireHeld(reentered) }
        val acquiredCheck = runCatching { requireHeld(own.filter { it.depth == 0 }) }
        val released = removeUser()
        reenteredCheck.getOrThrow()
        if (!released) {
            acquiredCheck.getOrThrow()
        }
    }

    private fun requireHeld(holds: List<Hold>) = holds.forEach {
        it.grant.acquisition.requireHeld()
    }

    @Synchronized
    private fun tryAddUser(): Boolean {
        if (isOpen) {
            users++
        }
        return isOpen
    }

    /** Returns whether that was the last user, who releases everything. */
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
        // If the request is withdrawn first, the client releases a grant that races with that.
        if (acquisition.future.cancel(true) || acquisition.future.isCompletedExceptionally) {
            return
        }
        try {
            acquisition.release(began).await()
        } catch (unknown: ReleaseUnknownException) {
            // The block was protected to its end, and the client retries in the background.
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
