package dev.holdfast.kotlin

import dev.holdfast.DistributedLock
import dev.holdfast.DistributedSemaphore
import dev.holdfast.Lease
import dev.holdfast.LockClient
import dev.holdfast.Permits
import dev.holdfast.spi.ClientHandle
import dev.holdfast.store.support.Futures
import java.time.Duration
import java.util.concurrent.CompletableFuture

/** The default wait for a third-party lock or semaphore, whose own default cannot be read. */
private val UNKNOWN_DEFAULT_WAIT = Duration.ofSeconds(30)

/** What one call wants to hold, and how it gets that from the store. */
internal interface Request {
    val claims: List<Claim>

    /** How long to wait while another nested call is using a [Hold] of an enclosing call. */
    val wait: Duration

    /** Whether losing a claim cancels the block and throws `LockLostException`. */
    val failsOnLoss: Boolean get() = true

    /** The annotated function; null for a block. */
    val methodName: String? get() = null

    /** Whether to warn if the lock will be released before the caller's transaction commits. */
    val expectsCommitBeforeRelease: Boolean get() = false

    /** Called after that warning, and may refuse the call. */
    fun onEarlyRelease(transaction: String) {}

    /**
     * Asks the store for [missing].
     *
     * @param reentered the holds of enclosing calls that already cover this call's other claims
     */
    fun acquire(missing: List<Claim>, reentered: List<Hold>): Acquisition<*>
}

/** Identifies a lock or semaphore, so that a nested call can tell whether it is already held. */
internal data class Resource(val client: Any, val name: String, val isSemaphore: Boolean) {
    val store: String get() = (client as? LockClient)?.store() ?: "unknown"

    override fun toString(): String = (if (isSemaphore) "Semaphore" else "Lock") + " '$name'"
}

/**
 * A lock or semaphore that a call needs. A nested call can reenter a held claim only if it needs no
 * more [units] than that claim has.
 *
 * @property units the number of permits for a semaphore; [READ] or [WRITE] for a lock
 */
internal class Claim(val resource: Resource, val units: Int) {
    val isRead: Boolean get() = units == READ

    companion object {
        const val READ = 0
        const val WRITE = Int.MAX_VALUE

        /**
         * Returns the client that created the lock or semaphore [handle]. A third-party
         * implementation exposes no client, so [otherwise] stands in for it. By default that is the
         * handle itself, so a nested call reenters only if it uses the same object.
         */
        fun clientOf(handle: Any, otherwise: Any = handle): Any =
            (handle as? ClientHandle)?.owner() ?: otherwise
    }
}

/** A request that was sent to the store, and the operations on the lease or permits it yields. */
internal abstract class Acquisition<H : Any>(val future: CompletableFuture<H>) {
    /** The lease or permits. Read only after the future has completed. */
    protected val handle: H get() = Futures.resultOf(future)

    /** The lease of one of the requested claims; null for permits. */
    open fun leaseOf(claim: Claim): Lease? = null

    /** The lease that covers all requested claims; null for permits. */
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
            private val leases by lazy { missing.zip(handle.members()).toMap() }

            override fun leaseOf(claim: Claim): Lease =
                if (members[claim] === lock) handle else leases.getValue(claim)

            override fun release(began: Boolean): CompletableFuture<*> {
                if (began || toAcquire !is ClientHandle) {
                    return handle.closeAsync()
                }
                // The block never ran, so release the lock without its minimum hold time.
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
