package dev.holdfast.kotlin

import dev.holdfast.DistributedLock
import dev.holdfast.DistributedSemaphore
import dev.holdfast.Lease
import dev.holdfast.LockClient
import dev.holdfast.Permits
import dev.holdfast.spi.ClientHandle
import java.time.Duration
import java.util.concurrent.CompletableFuture

/** For a lock or semaphore of a third party, whose client is unknown. */
private val UNKNOWN_DEFAULT_WAIT = Duration.ofSeconds(30)

/** What one call wants to hold, and how it gets that from the store. */
internal interface Request {
    val claims: List<Claim>

    /** The longest wait for a turn at the holds of enclosing calls. */
    val wait: Duration

    /** Whether a loss cancels the block and is thrown. */
    val failsOnLoss: Boolean get() = true

    /** The annotated function; null for a block. */
    val methodName: String? get() = null

    /** Whether a release before the commit of the caller's transaction deserves a warning. */
    val expectsCommitBeforeRelease: Boolean get() = false

    /**
     * Asks the store for [missing].
     *
     * @param reentered the call's other claims, which enclosing calls hold
     */
    fun acquire(missing: List<Claim>, reentered: List<Hold>): Acquisition<*>
}

/** A lock or semaphore as one client sees it. */
internal data class Resource(val client: Any, val name: String, val isSemaphore: Boolean) {
    val store: String get() = (client as? LockClient)?.store() ?: "unknown"

    override fun toString(): String = (if (isSemaphore) "Semaphore" else "Lock") + " '$name'"
}

/** A number of permits, or [READ] or [WRITE]. A claim covers those with no more units. */
internal class Claim(val resource: Resource, val units: Int) {
    val isRead: Boolean get() = units == READ

    companion object {
        const val READ = 0
        const val WRITE = Int.MAX_VALUE

        /** A third party's lock or semaphore is recognized only as the same object. */
        fun clientOf(handle: Any, otherwise: Any = handle): Any =
            (handle as? ClientHandle)?.owner() ?: otherwise
    }
}

/** A request that was sent to the store, and the operations on the handle that it yields. */
internal abstract class Acquisition<H : Any>(val future: CompletableFuture<H>) {
    /** Does not block, since it is read only after the grant. */
    protected val handle: H get() = future.join()

    /** The lease of one of the requested claims; null for permits. */
    open fun leaseOf(claim: Claim): Lease? = null

    /** The lease of all of them; null for permits. */
    open val lease: Lease? get() = null

    /** Called just before the block. */
    open fun begin() {}

    abstract fun onLost(listener: Runnable)

    /** Throws `LockLostException` unless the grant is valid. */
    abstract fun requireHeld()

    /** Releases the grant; [began] is false if the block never ran. */
    abstract fun release(began: Boolean): CompletableFuture<*>
}

internal abstract class LeaseAcquisition(future: CompletableFuture<Lease>) :
    Acquisition<Lease>(future) {
    override val lease: Lease get() = handle

    override fun onLost(listener: Runnable) = handle.onLost(listener)

    override fun requireHeld() = handle.requireRemaining(Duration.ZERO)
}

internal class LockRequest(private val lock: DistributedLock, private val givenWait: Duration?) :
    Request {
    private val clientHandle = lock as? ClientHandle
    private val members: Map<Claim, DistributedLock> =
        clientHandle?.memberLocks().orEmpty().ifEmpty { listOf(lock) }.associateBy { member ->
            val units = if (member is ClientHandle && member.isReadLock) Claim.READ else Claim.WRITE
            Claim(Resource(Claim.clientOf(member), member.name(), isSemaphore = false), units)
        }

    override val claims = members.keys.toList()
    override val expectsCommitBeforeRelease = true
    override val wait: Duration = givenWait ?: clientHandle?.defaultWait() ?: UNKNOWN_DEFAULT_WAIT

    override fun acquire(missing: List<Claim>, reentered: List<Hold>): Acquisition<*> {
        val toAcquire =
            if (clientHandle == null || reentered.isEmpty()) {
                lock
            } else {
                clientHandle.owner().multiLock(missing.map(members::getValue))
            }
        val future =
            if (givenWait == null) toAcquire.acquireAsync() else toAcquire.acquireAsync(givenWait)
        return object : LeaseAcquisition(future) {
            override fun leaseOf(claim: Claim): Lease =
                if (members[claim] === lock) handle else handle.members()[missing.indexOf(claim)]

            override fun release(began: Boolean): CompletableFuture<*> {
                if (began || toAcquire !is ClientHandle) {
                    return handle.closeAsync()
                }
                toAcquire.discard(handle)
                return CompletableFuture.completedFuture(null)
            }
        }
    }
}

internal class PermitsRequest(
    private val semaphore: DistributedSemaphore,
    private val permits: Int,
    private val givenWait: Duration?,
) : Request {
    override val claims =
        listOf(Claim(Resource(Claim.clientOf(semaphore), semaphore.name(), true), permits))
    override val wait: Duration =
        givenWait ?: (semaphore as? ClientHandle)?.defaultWait() ?: UNKNOWN_DEFAULT_WAIT

    override fun acquire(missing: List<Claim>, reentered: List<Hold>): Acquisition<*> {
        val future =
            if (givenWait == null) {
                semaphore.acquireAsync(permits)
            } else {
                semaphore.acquireAsync(permits, givenWait)
            }
        return object : Acquisition<Permits>(future) {
            override fun onLost(listener: Runnable) = handle.onLost(listener)

            override fun requireHeld() = handle.requireRemaining(Duration.ZERO)

            override fun release(began: Boolean): CompletableFuture<*> = handle.closeAsync()
        }
    }
}
