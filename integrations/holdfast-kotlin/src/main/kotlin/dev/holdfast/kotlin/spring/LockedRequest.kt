package dev.holdfast.kotlin.spring

import dev.holdfast.Lease
import dev.holdfast.LockClient
import dev.holdfast.kotlin.Acquisition
import dev.holdfast.kotlin.Claim
import dev.holdfast.kotlin.Hold
import dev.holdfast.kotlin.LeaseAcquisition
import dev.holdfast.kotlin.Request
import dev.holdfast.kotlin.Resource
import dev.holdfast.kotlin.Section
import dev.holdfast.spring.intercept.CoroutineCall
import dev.holdfast.spring.report.Warning
import java.time.Duration
import java.util.concurrent.CompletableFuture

/**
 * The [Request] of a `@Locked` call.
 *
 * @param observation the caller's Micrometer observation, under which the lock wait is recorded
 */
internal class LockedRequest(private val call: CoroutineCall, private val observation: Any?) :
    Request {
    private val locks = call.locks()
    private val method = locks.method()

    override val claims = locks.names().map { name ->
        val units =
            when {
                method.usesPermits() -> 1
                method.exclusive() -> Claim.WRITE
                else -> Claim.READ
            }
        Claim(resource(locks.client(), name, method.usesPermits()), units)
    }
    override val wait: Duration = locks.waitFor()
    override val failsOnLoss = locks.failsOnLoss()
    override val methodName: String = method.methodName()
    override val expectsCommitBeforeRelease = method.expectsCommitBeforeRelease()

    override fun onEarlyRelease(transaction: String) =
        locks.reportInTransaction(Warning.EARLY_REACTIVE_RELEASE, transaction)

    override fun acquire(missing: List<Claim>, reentered: List<Hold>): Acquisition<*> {
        val held = reentered.associate { it.claim.resource.name to checkNotNull(it.lease) }
        val narrowed = call.narrow(held)
        return object : LeaseAcquisition(narrowed.acquire(observation)) {
            private val leases by lazy { handle.members().associateBy { it.name() } }

            override fun leaseOf(claim: Claim): Lease? = when {
                method.usesPermits() -> null
                claims.size == 1 -> handle
                else -> leases.getValue(claim.resource.name)
            }

            override fun begin() = narrowed.cycle().release().begin()

            override fun release(began: Boolean): CompletableFuture<*> = narrowed.release(handle)
        }
    }
}

/**
 * Returns the same [Resource] that `withLock` or `withPermit` uses for this name, so that they and
 * `@Locked` can reenter each other. The client bean may be a decorator, so the underlying client is
 * taken from one of its locks.
 */
internal fun resource(client: LockClient, name: String, isSemaphore: Boolean) =
    Resource(Claim.clientOf(client.lock(name), otherwise = client), name, isSemaphore)

internal fun Section.leaseFor(call: CoroutineCall): Lease? =
    if (call.locks().method().usesPermits()) null else lease(call.locks().name())

/** Whether a busy lock leads to the fallback or skips the call. */
internal fun CoroutineCall.handlesBusyLock(): Boolean =
    locks().method().declaration().fallback() != null || locks().options().skipIfBusy()
