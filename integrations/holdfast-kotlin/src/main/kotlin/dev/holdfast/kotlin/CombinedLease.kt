package dev.holdfast.kotlin

import dev.holdfast.Lease
import dev.holdfast.LossReason
import dev.holdfast.store.support.LeaseView
import java.time.Duration
import java.util.Optional
import java.util.concurrent.atomic.AtomicBoolean

/**
 * The lease of a multi-lock when enclosing calls already hold some of its members. It is a view:
 * each member is released by the call that acquired it. Immutable.
 */
internal class CombinedLease(private val name: String, private val members: List<Lease>) :
    LeaseView {
    override fun name(): String = name

    override fun members(): List<Lease> = members.toList()

    override fun fencingToken(): Long = throw UnsupportedOperationException(
        "Each lock has its own fencing token: call fencingToken(lockName) with one of $name",
    )

    override fun fencingToken(lockName: String): Long =
        requireNotNull(members.singleOrNull { it.name() == lockName }) {
            "This lease does not hold exactly one lock named '$lockName'; it holds $name"
        }.fencingToken()

    override fun isHeld(): Boolean = members.all { it.isHeld }

    override fun remaining(): Duration = members.minOf { it.remaining() }

    override fun requireRemaining(atLeast: Duration) = members.forEach {
        it.requireRemaining(atLeast)
    }

    override fun onLost(listener: Runnable) {
        val notified = AtomicBoolean()
        members.forEach { it.onLost { if (!notified.getAndSet(true)) listener.run() } }
    }

    override fun lossReason(): Optional<LossReason> =
        members.map { it.lossReason() }.find { it.isPresent } ?: Optional.empty()

    override fun howToRelease(): String = "is released by the calls that acquired its locks"
}
