package dev.holdfast.kotlin

import dev.holdfast.LockClient
import dev.holdfast.RevokeMode
import dev.holdfast.testing.server.RedisServer
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.Job
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.delay
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withTimeout
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterAll
import org.junit.jupiter.api.TestInstance
import java.time.Duration
import java.util.UUID
import kotlin.time.Duration.Companion.seconds

/** A Redis server with two clients, shared by the tests of a class. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class RedisFixture {
    protected val redis: RedisServer = RedisServer.start()
    protected val client: LockClient = LockClient.connect(redis.uri())
    protected val other: LockClient = LockClient.connect(redis.uri())
    private val raw = redis.raw()

    /** A new name for each test. */
    protected lateinit var name: String

    @AfterAll
    fun closeClientsAndServer() {
        redis.use { other.use { client.close() } }
    }

    /** Runs a test on one thread, which a blocking call would stop. */
    protected fun test(body: suspend CoroutineScope.() -> Unit) {
        name = UUID.randomUUID().toString()
        runBlocking { withTimeout(60.seconds, body) }
    }

    /** Loses updates unless its callers exclude each other. */
    protected suspend fun increment(key: String = name) {
        val before = count(key)
        delay(1)
        synchronized(raw) { raw.command("SET", "count:$key", "${before + 1}") }
    }

    protected fun count(key: String = name): Int =
        synchronized(raw) { raw.command("GET", "count:$key") }?.toString()?.toInt() ?: 0

    protected fun holders(key: String = name): Int = other.inspect(key).sumOf { it.holders().size }

    protected fun waiters(key: String = name): Int = other.inspect(key).sumOf { it.queue().size }

    protected suspend fun until(condition: () -> Boolean) {
        while (!condition()) {
            delay(5)
        }
    }

    protected suspend fun awaitFree(key: String = name) = until { holders(key) + waiters(key) == 0 }

    /** Holds the lock through the other client until the job is cancelled. */
    protected suspend fun CoroutineScope.occupy(key: String = name): Job {
        val held = CompletableDeferred<Unit>()
        val job = launch {
            other.withLock(key) {
                held.complete(Unit)
                awaitCancellation()
            }
        }
        held.await()
        return job
    }

    protected fun revoke(key: String = name) {
        val token = other.inspect(key).flatMap { it.holders() }.single().fencingToken()
        other.revoke(key, token, RevokeMode.FORCE, Duration.ZERO)
    }
}

inline fun <reified X : Throwable> failureOf(block: () -> Unit): X {
    val failure = runCatching(block).exceptionOrNull()
    assertThat(failure).isInstanceOf(X::class.java)
    return failure as X
}
