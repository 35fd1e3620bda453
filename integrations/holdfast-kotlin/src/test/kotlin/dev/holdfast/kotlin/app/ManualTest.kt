package dev.holdfast.kotlin.app

import dev.holdfast.DistributedSemaphore
import dev.holdfast.Lease
import dev.holdfast.LockClient
import dev.holdfast.kotlin.spring.start
import dev.holdfast.kotlin.withLock
import dev.holdfast.kotlin.withPermit
import dev.holdfast.spring.Locked
import dev.holdfast.testing.ProjectFiles
import kotlinx.coroutines.delay
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.springframework.stereotype.Service
import java.io.File
import kotlin.time.Duration.Companion.seconds

suspend fun pay(client: LockClient, orderId: Long): Long =
    client.withLock("order:$orderId", wait = 5.seconds) { lease ->
        delay(10) // any suspending work
        lease.fencingToken()
    }

suspend fun export(exports: DistributedSemaphore) = exports.withPermit {
    delay(10)
}

@Service
open class Orders {
    @Locked("order:#{#id}")
    open suspend fun pay(id: Long, lease: Lease? = null): Long {
        delay(10)
        return lease!!.fencingToken()
    }

    @Locked(name = "order:#{#id}", waitFor = "0", fallback = "busy")
    open suspend fun ship(id: Long): String = "shipped"

    suspend fun busy(id: Long): String = "order $id is busy"

    @Locked(name = "export", permits = "2")
    open fun export(): Flow<String> = flowOf("first", "second")
}

/** The code above includes that of docs/kotlin.md. */
class ManualTest {
    @Test
    fun `the page shows the code of this file`() {
        val source = File("src/test/kotlin/dev/holdfast/kotlin/app/ManualTest.kt").readText()
        val blocks = ProjectFiles.read("docs/kotlin.md")
            .split("compiles and runs it -->\n```kotlin\n")
            .drop(1)
            .map { it.substringBefore("```") }
        assertThat(blocks).hasSize(2)
        assertThat(source).contains(blocks.flatMap { it.split("\n\n") })
    }

    @Test
    fun `the examples run`() = runBlocking<Unit> {
        LockClient.connect("memory:").use { client ->
            val token = pay(client, 7)
            export(client.semaphore("exports").apply { trySetPermits(1) })
            start(client, Orders::class.java).use { context ->
                val orders = context.getBean(Orders::class.java)
                assertThat(orders.pay(7)).isGreaterThan(token)
                assertThat(orders.ship(7)).isEqualTo("shipped")
                client.lock("order:7").acquire().use {
                    assertThat(orders.ship(7)).isEqualTo("order 7 is busy")
                }
                assertThat(orders.export().toList()).containsExactly("first", "second")
            }
        }
    }
}
