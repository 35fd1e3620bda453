package dev.holdfast.kotlin.spring

import dev.holdfast.LockLostException
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.ReentrantWaitException
import dev.holdfast.kotlin.failureOf
import dev.holdfast.kotlin.withLock
import dev.holdfast.kotlin.withPermit
import dev.holdfast.spring.shutdown.GuardedCalls
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineName
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.currentCoroutineContext
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import java.util.concurrent.locks.LockSupport
import kotlin.coroutines.EmptyCoroutineContext
import kotlin.time.Duration.Companion.ZERO

class LockedSuspendTest : SpringFixture() {
    /** WebFlux calls its handlers unconfined. */
    private fun context(unconfined: Boolean) =
        if (unconfined) Dispatchers.Unconfined else EmptyCoroutineContext

    @ParameterizedTest
    @ValueSource(booleans = [false, true])
    fun `two instances lose no update`(unconfined: Boolean) = test {
        List(100) { i ->
            launch(context(unconfined)) { services[i % 2].call(name) { increment() } }
        }
            .joinAll()
        assertThat(count()).isEqualTo(100)
        assertThat(holders()).isZero()
    }

    @Test
    fun `the function gets the lease and the caller's context`() = test {
        val seen = withContext(CoroutineName("caller")) {
            service.call(name) { listOf(it.name(), currentCoroutineContext()[CoroutineName]?.name) }
        }
        assertThat(seen).isEqualTo(listOf(name, "caller"))
        assertThat(service.call(name) { null }).isNull()
        failureOf<java.io.IOException> { service.call(name) { throw java.io.IOException() } }
        assertThat(holders()).isZero()
    }

    @Test
    fun `a busy lock throws, skips or falls back`() = test {
        val holder = occupy()
        failureOf<LockNotAcquiredException> { service.impatient(name) }
        assertThat(service.skipped(name)).isNull()
        service.skippedJob(name) { increment() }
        assertThat(service.withFallback(name) { "ran" }).isEqualTo("busy $name")
        // The function's own failure is not that of its lock.
        failureOf<LockNotAcquiredException> {
            service.withFallback("$name:free") { "${service.impatient(name)}" }
        }
        holder.cancelAndJoin()
        assertThat(service.skipped(name)).isEqualTo("ran")
        assertThat(count()).isZero()
    }

    @ParameterizedTest
    @ValueSource(booleans = [false, true])
    fun `a cancelled function keeps the lock until it has ended`(unconfined: Boolean) = test {
        val (started, cleaning, finish) = List(3) { CompletableDeferred<Unit>() }
        val caller = launch(context(unconfined)) {
            service.call(name) {
                try {
                    started.complete(Unit)
                    awaitCancellation()
                } finally {
                    cleaning.complete(Unit)
                    withContext(NonCancellable) { finish.await() }
                }
            }
        }
        started.await()
        caller.cancel()
        cleaning.await()
        failureOf<LockNotAcquiredException> { other.withLock(name, ZERO) {} }
        failureOf<LockNotAcquiredException> { client.withLock(name, ZERO) {} }
        finish.complete(Unit)
        awaitFree()
    }

    @ParameterizedTest
    @ValueSource(booleans = [false, true])
    fun `cancellations at any moment leave nothing held`(unconfined: Boolean) = test {
        repeat(200) { round ->
            val job = launch(if (unconfined) Dispatchers.Unconfined else Dispatchers.Default) {
                service.call(name) { awaitCancellation() }
            }
            LockSupport.parkNanos(round * 10_000L)
            job.cancelAndJoin()
        }
        awaitFree()
        assertThat(services[1].call(name) { holders() }).isEqualTo(1)
    }

    @Test
    fun `a loss cancels the function unless it is only to be logged`() = test {
        failureOf<LockLostException> {
            service.call(name) {
                revoke()
                awaitCancellation()
            }
        }
        val result = service.guarded(name) { lease ->
            revoke()
            until { lease.lossReason().isPresent }
            delay(20)
            7
        }
        assertThat(result).isEqualTo(7)
    }

    @Test
    fun `annotated functions and withLock reenter each other`() = test {
        service.call(name) { outer ->
            client.withLock(name, ZERO) {
                assertThat(service.call(name) { it }).isSameAs(outer)
                repeat(20) { launch(Dispatchers.Default) { service.call(name) { increment() } } }
            }
        }
        assertThat(count()).isEqualTo(20)
        assertThat(holders()).isZero()
    }

    @Test
    fun `blocking methods and suspend functions refuse to wait for each other`() = test {
        service.call(name) {
            withContext(Dispatchers.IO) {
                failureOf<ReentrantWaitException> { service.blocking(name) }
                assertThat(service.blocking("$name:2")).isEqualTo("$name:2")
            }
        }
        assertThat(service.blocking(name)).isEqualTo(name)
    }

    @Test
    fun `several names are locked in any order, and reentered in part`() = test {
        val ids = listOf(name + "a", name + "b")
        coroutineScope {
            repeat(40) { i ->
                val order = if (i % 4 < 2) ids else ids.asReversed()
                launch { services[i % 2].callAll(order) { order.forEach { increment(it) } } }
            }
        }
        assertThat(ids.map { count(it) }).containsExactly(40, 40)
        client.withLock(ids[1]) { outer ->
            service.callAll(ids) { both ->
                assertThat(both.fencingToken(ids[1])).isEqualTo(outer.fencingToken())
                assertThat(service.call(ids[0]) { it.fencingToken() })
                    .isEqualTo(both.fencingToken(ids[0]))
            }
            assertThat(ids.map { holders(it) }).containsExactly(0, 1)
        }
    }

    @Test
    fun `permits limit the calls of both instances, and are reentrant`() = test {
        val full = CompletableDeferred<Unit>()
        var running = 0
        var peak = 0
        val calls = List(20) { i ->
            launch {
                services[i % 2].limited(name) {
                    peak = maxOf(peak, ++running)
                    full.await()
                    services[i % 2].limited(name) { delay(1) }
                    running--
                }
            }
        }
        until { running == 2 }
        full.complete(Unit)
        calls.joinAll()
        assertThat(peak).isEqualTo(2)
        service.limited(name) {
            client.semaphore(name).withPermit { assertThat(holders()).isOne() }
        }
        assertThat(holders()).isZero()
    }

    @Test
    fun `shutdown awaits a running function, and admits other calls meanwhile`() = test {
        val context = start(client, Service::class.java)
        val stopping = context.getBean(Service::class.java)
        val calls = context.getBean(GuardedCalls::class.java)
        val (started, finish) = List(2) { CompletableDeferred<Unit>() }
        val running = async {
            stopping.call(name) {
                started.complete(Unit)
                finish.await()
                val nested = stopping.streamAll(listOf("$name:2")) { stopping.impatient("$name:3") }
                listOf(nested.single(), stopping.blocking("$name:4"))
            }
        }
        started.await()
        val heldAfterClose = async(Dispatchers.IO) { context.close().let { holders() } }
        until { !calls.isRunning }
        stopping.impatient("$name:5")
        finish.complete(Unit)
        assertThat(running.await()).isEqualTo(listOf(1, "$name:4"))
        assertThat(heldAfterClose.await()).isZero()
    }
}
