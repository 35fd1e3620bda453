package dev.holdfast.kotlin

import dev.holdfast.LockLostException
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.PermitsNotSetException
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.delay
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import java.util.concurrent.locks.LockSupport
import kotlin.time.Duration

class WithPermitTest : RedisFixture() {
    private fun semaphore(total: Int) = client.semaphore(name).apply { trySetPermits(total) }

    @Test
    fun `two clients reach the total and never exceed it`() = test {
        val semaphores = listOf(semaphore(3), other.semaphore(name))
        val full = CompletableDeferred<Unit>()
        var running = 0
        var peak = 0
        val jobs = List(60) { i ->
            launch {
                semaphores[i % 2].withPermit {
                    peak = maxOf(peak, ++running)
                    full.await()
                    delay(1)
                    running--
                }
            }
        }
        until { running == 3 }
        failureOf<LockNotAcquiredException> { semaphores[0].withPermit(wait = Duration.ZERO) {} }
        full.complete(Unit)
        jobs.joinAll()
        assertThat(peak).isEqualTo(3)
        assertThat(semaphores[1].availablePermits()).isEqualTo(3)
    }

    @Test
    fun `cancellations at any moment leave no permit held`() = test {
        val semaphore = semaphore(1)
        repeat(200) { round ->
            val job = launch(Dispatchers.Default) { semaphore.withPermit { awaitCancellation() } }
            LockSupport.parkNanos(round * 10_000L)
            job.cancelAndJoin()
        }
        awaitFree()
        assertThat(semaphore.withPermit { holders() }).isOne()
    }

    @Test
    fun `a lost permit cancels the block`() = test {
        failureOf<LockLostException> {
            semaphore(1).withPermit {
                revoke()
                awaitCancellation()
            }
        }
    }

    @Test
    fun `a missing total and a bad number are reported`() = test {
        failureOf<PermitsNotSetException> { client.semaphore(name).withPermit {} }
        failureOf<IllegalArgumentException> { semaphore(1).withPermit(0) {} }
    }
}
