package dev.holdfast.kotlin

import dev.holdfast.DistributedLock
import dev.holdfast.LockClient
import dev.holdfast.LockLostException
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.LossReason
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.asCoroutineDispatcher
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import java.util.concurrent.Executor
import java.util.concurrent.LinkedBlockingQueue
import java.util.concurrent.locks.LockSupport
import kotlin.time.Duration
import kotlin.time.Duration.Companion.hours
import kotlin.time.Duration.Companion.milliseconds
import kotlin.time.toJavaDuration

class WithLockTest : RedisFixture() {
    @Test
    fun `coroutines of two clients on one thread lose no update`() = test {
        val tokens = mutableListOf<Long>()
        coroutineScope {
            repeat(200) { i ->
                launch {
                    (if (i % 2 == 0) client else other).withLock(name) { lease ->
                        increment()
                        tokens += lease.fencingToken()
                    }
                }
            }
        }
        assertThat(count()).isEqualTo(200)
        assertThat(tokens).isSorted().doesNotHaveDuplicates()
        assertThat(holders()).isZero()
    }

    @Test
    fun `the result or exception arrives after the release`() = test {
        assertThat(client.withLock(name, Duration.INFINITE) { holders() }).isOne()
        assertThat(holders()).isZero()
        val failure = failureOf<IllegalStateException> { client.withLock(name) { error("broken") } }
        assertThat(failure).hasMessage("broken")
        assertThat(holders()).isZero()
    }

    @Test
    fun `the lock is held until the children of the block have ended`() = test {
        var seen = 0
        client.withLock(name) { launch { delay(20).also { seen = holders() } } }
        assertThat(seen).isOne()
    }

    @Test
    fun `a busy lock and a negative wait do not run the block`() = test {
        val holder = occupy()
        failureOf<LockNotAcquiredException> { client.withLock(name, Duration.ZERO) { increment() } }
        failureOf<IllegalArgumentException> { client.withLock(name, -1.hours) { increment() } }
        LockClient.builder(redis.uri()).defaultWait(java.time.Duration.ofMillis(20)).connect().use {
            val failure = failureOf<LockNotAcquiredException> { it.withLock(name) { increment() } }
            assertThat(failure).hasMessageContaining("20")
        }
        holder.cancel()
        assertThat(count()).isZero()
    }

    @Test
    fun `a cancelled waiter leaves the queue`() = test {
        val holder = occupy()
        val waiter = launch { client.withLock(name, 1.hours) { increment() } }
        until { waiters() == 1 }
        waiter.cancelAndJoin()
        until { waiters() == 0 }
        holder.cancelAndJoin()
        assertThat(holders() + count()).isZero()
    }

    @Test
    fun `a cancelled block cleans up under the lock`() = test {
        val started = CompletableDeferred<Unit>()
        var duringCleanup = 0
        val job = launch {
            client.withLock(name) {
                try {
                    started.complete(Unit)
                    awaitCancellation()
                } finally {
                    withContext(NonCancellable) { delay(20) }
                    duringCleanup = holders()
                }
            }
        }
        started.await()
        job.cancelAndJoin()
        assertThat(duringCleanup).isOne()
        assertThat(holders()).isZero()
    }

    @ParameterizedTest
    @ValueSource(booleans = [false, true])
    fun `a cancellation just after the grant also removes the minimum hold`(multi: Boolean) = test {
        val single = client.lock(name)
        val lock = if (multi) client.multiLock(single, client.lock("$name:2")) else single
        val holder = occupy()
        val resumptions = LinkedBlockingQueue<Runnable>()
        val dispatcher = Executor(resumptions::add).asCoroutineDispatcher()
        val job = launch(dispatcher, CoroutineStart.UNDISPATCHED) {
            lock.atLeast(1.hours.toJavaDuration()).withLock { increment() }
        }
        holder.cancelAndJoin()
        until { resumptions.isNotEmpty() }
        assertThat(holders()).isOne()
        job.cancel()
        until { resumptions.poll()?.run().let { job.isCompleted } }
        awaitFree()
        awaitFree("$name:2")
        assertThat(count()).isZero()
    }

    @Test
    fun `cancellations at any moment leave nothing held`() = test {
        repeat(400) { round ->
            val job = launch(Dispatchers.Default) { client.withLock(name) { awaitCancellation() } }
            LockSupport.parkNanos(round * 5_000L)
            job.cancelAndJoin()
        }
        awaitFree()
        assertThat(client.status().held()).isEmpty()
    }

    @Test
    fun `a revocation cancels the block and its children`() = test {
        val failure = failureOf<LockLostException> {
            client.withLock(name) {
                launch { awaitCancellation() }
                revoke()
                awaitCancellation()
            }
        }
        assertThat(failure.reason()).isEqualTo(LossReason.REVOKED_BY_FORCE)
    }

    @Test
    fun `the end of a lease time cancels the block`() = test {
        val lock = client.lock(name).leaseTime(200.milliseconds.toJavaDuration())
        failureOf<LockLostException> { lock.withLock { awaitCancellation() } }
    }

    @Test
    fun `a block that ignores the cancellation still reports the loss`() = test {
        failureOf<LockLostException> {
            client.withLock(name) {
                revoke()
                failureOf<CancellationException> { awaitCancellation() }
            }
        }
        val own = failureOf<ArithmeticException> {
            client.withLock(name) {
                revoke()
                failureOf<CancellationException> { awaitCancellation() }
                throw ArithmeticException()
            }
        }
        assertThat(own.suppressed).singleElement().isInstanceOf(LockLostException::class.java)
    }

    @Test
    fun `a decorated lock is reentrant as the same object`() = test {
        val lock = object : DistributedLock by client.lock(name) {}
        lock.withLock { outer -> lock.withLock { inner -> assertThat(inner).isSameAs(outer) } }
        assertThat(holders()).isZero()
    }
}
