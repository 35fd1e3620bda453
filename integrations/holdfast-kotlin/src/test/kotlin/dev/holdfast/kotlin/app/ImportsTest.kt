package dev.holdfast.kotlin.app

import dev.holdfast.LockClient
import dev.holdfast.kotlin.withLock
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.sync.Mutex
import kotlinx.coroutines.sync.withLock
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import java.util.concurrent.locks.ReentrantLock
import kotlin.concurrent.withLock

/** An application's file that imports all three functions called `withLock`. */
class ImportsTest {
    @Test
    fun `a block that names its lease selects the suspending function`() = runBlocking<Unit> {
        LockClient.connect("memory:").use { client ->
            val lock = client.lock("imports")
            assertThat(lock.withLock { lease -> lease.isHeld && lock.holdCount == 0 }).isTrue()
        }
        val local = ReentrantLock()
        assertThat(local.withLock { local.isHeldByCurrentThread }).isTrue()
        val mutex = Mutex()
        assertThat(mutex.withLock { mutex.isLocked }).isTrue()
    }
}
