package dev.holdfast.kotlin

import dev.holdfast.LockLostException
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.ReentrantWaitException
import kotlinx.coroutines.CancellationException
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineStart
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.Job
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.async
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import kotlin.time.Duration.Companion.ZERO
import kotlin.time.Duration.Companion.milliseconds

class NestedCallsTest : RedisFixture() {
    private fun multiLock(vararg suffixes: String) =
        client.multiLock(suffixes.map { client.lock(name + it) })

    @Test
    fun `a nested call reuses the lease through any view and context`() = test {
        client.withLock(name) { outer ->
            val inner = withContext(Dispatchers.IO + NonCancellable) {
                client.lock(name).fair().withLock(ZERO) {
                    client.readWriteLock(name).readLock().withLock(ZERO) {
                        client.withLock(name, ZERO) { it }
                    }
                }
            }
            assertThat(inner).isSameAs(outer)
            assertThat(holders()).isOne()
        }
        assertThat(holders()).isZero()
    }

    @Test
    fun `another client does not reenter`() = test {
        client.withLock(name) {
            failureOf<LockNotAcquiredException> { other.withLock(name, ZERO) {} }
        }
    }

    @Test
    fun `siblings inside a block exclude each other at every depth`() = test {
        client.withLock(name) {
            repeat(10) {
                launch(Dispatchers.Default) {
                    client.withLock(name) {
                        repeat(10) { launch { client.withLock(name) { increment() } } }
                    }
                }
            }
        }
        assertThat(count()).isEqualTo(100)
    }

    @Test
    fun `a sibling can time out or be cancelled while it waits for its turn`() = test {
        client.withLock(name) {
            val first = launch(start = CoroutineStart.UNDISPATCHED) {
                client.withLock(name) { awaitCancellation() }
            }
            failureOf<LockNotAcquiredException> { client.withLock(name, ZERO) {} }
            failureOf<LockNotAcquiredException> { client.withLock(name, 10.milliseconds) {} }
            launch(start = CoroutineStart.UNDISPATCHED) { client.withLock(name) { increment() } }
                .cancelAndJoin()
            first.cancelAndJoin()
            client.withLock(name, ZERO) { increment() }
        }
        assertThat(count()).isOne()
        assertThat(holders()).isZero()
    }

    @Test
    fun `readers inside a read lock run together and cannot upgrade`() = test {
        val lock = client.readWriteLock(name)
        lock.readLock().withLock {
            val reader = launch(start = CoroutineStart.UNDISPATCHED) {
                lock.readLock().withLock { awaitCancellation() }
            }
            lock.readLock().withLock(ZERO) { reader.cancel() }
            failureOf<ReentrantWaitException> { lock.writeLock().withLock {} }
        }
        awaitFree()
    }

    @Test
    fun `a coroutine that outlives the block acquires the lock again`() = test {
        val proceed = CompletableDeferred<Unit>()
        val late = client.withLock(name) {
            async(Job()) {
                proceed.await()
                runCatching { client.withLock(name, ZERO) {} }
            }
        }
        val holder = occupy()
        proceed.complete(Unit)
        failureOf<LockNotAcquiredException> { late.await().getOrThrow() }
        holder.cancel()
    }

    @Test
    fun `a nested call that outlives the block keeps the lock until it ends`() = test {
        val finish = CompletableDeferred<Unit>()
        val (running, waiting) = client.withLock(name) {
            List(2) {
                async(Job(), CoroutineStart.UNDISPATCHED) {
                    client.withLock(name) { lease -> finish.await().let { lease.fencingToken() } }
                }
            }
        }
        failureOf<LockNotAcquiredException> { other.withLock(name, ZERO) {} }
        finish.complete(Unit)
        assertThat(waiting.await()).isGreaterThan(running.await())
        assertThat(holders()).isZero()
    }

    @Test
    fun `a loss cancels a nested call that outlives the block`() = test {
        val late = client.withLock(name) {
            async(Job(), CoroutineStart.UNDISPATCHED) {
                client.withLock(name) { awaitCancellation() }
            }
        }
        revoke()
        failureOf<LockLostException> { late.await() }
    }

    @Test
    fun `a nested call does not start under a lost lease`() = test {
        failureOf<LockLostException> {
            client.withLock(name) {
                revoke()
                failureOf<CancellationException> { awaitCancellation() }
                withContext(NonCancellable) { client.withLock(name) { increment() } }
            }
        }
        assertThat(count()).isZero()
    }

    @Test
    fun `a multi-lock acquires only the members that are not held`() = test {
        client.withLock(name + "b") { outer ->
            multiLock("c", "b", "a").withLock(ZERO) { all ->
                assertThat(all.members().map { it.name() })
                    .containsExactly(name + "a", name + "b", name + "c")
                assertThat(all.fencingToken(name + "b")).isEqualTo(outer.fencingToken())
                assertThat(client.withLock(name + "c", ZERO) { it.fencingToken() })
                    .isEqualTo(all.fencingToken(name + "c"))
            }
            assertThat(listOf("a", "b", "c").map { holders(name + it) }).containsExactly(0, 1, 0)
        }
    }

    @Test
    fun `multi-locks of a thousand members nest`() = test {
        fun members(range: IntRange) = client.multiLock(range.map { client.lock("$name$it") })
        members(0..999).withLock { outer ->
            members(500..1499).withLock(ZERO) { inner ->
                assertThat(inner.members()).hasSize(1000)
                assertThat(inner.name()).endsWith(" and 997 others")
                assertThat(inner.fencingToken(name + 999)).isEqualTo(outer.fencingToken(name + 999))
                assertThat(client.withLock(name + 1499, ZERO) { it.name() }).isEqualTo(name + 1499)
            }
            assertThat(client.status().held()).hasSize(1000)
        }
        assertThat(client.status().held()).isEmpty()
    }

    @Test
    fun `siblings with overlapping multi-locks lose no update`() = test {
        multiLock("a", "b", "c").withLock {
            repeat(60) { i ->
                val pair = listOf("a", "b", "c", "a").drop(i % 3).take(2)
                launch(Dispatchers.Default) {
                    multiLock(*pair.toTypedArray()).withLock {
                        pair.forEach { increment(name + it) }
                    }
                }
            }
        }
        assertThat(listOf("a", "b", "c").map { count(name + it) }).containsExactly(40, 40, 40)
    }

    @Test
    fun `a nested call reuses permits and cannot ask for more`() = test {
        val semaphore = client.semaphore(name).apply { trySetPermits(2) }
        semaphore.withPermit(2) {
            coroutineScope { repeat(20) { launch { semaphore.withPermit { increment() } } } }
            client.withLock(name) { assertThat(holders()).isEqualTo(2) }
        }
        semaphore.withPermit { failureOf<ReentrantWaitException> { semaphore.withPermit(2) {} } }
        assertThat(count()).isEqualTo(20)
        assertThat(semaphore.availablePermits()).isEqualTo(2)
    }
}
