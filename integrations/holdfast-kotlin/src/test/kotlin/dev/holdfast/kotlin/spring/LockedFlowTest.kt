package dev.holdfast.kotlin.spring

import dev.holdfast.LockLostException
import dev.holdfast.kotlin.failureOf
import dev.holdfast.kotlin.withLock
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.first
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.flowOn
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.joinAll
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactive.asFlow
import kotlinx.coroutines.reactor.asFlux
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import kotlin.time.Duration.Companion.ZERO

class LockedFlowTest : SpringFixture() {
    @Test
    fun `each collection acquires the lock`() = test {
        val flows = services.map {
            it.stream(name) { lease ->
                flow { emit(increment().let { lease.fencingToken() }) }.flowOn(Dispatchers.Default)
            }
        }
        assertThat(holders()).isZero()
        val tokens = mutableListOf<Any>()
        List(60) { i -> launch { flows[i % 2].toList(tokens) } }.joinAll()
        assertThat(count()).isEqualTo(60)
        assertThat(tokens).hasSize(60).doesNotHaveDuplicates()
        assertThat(holders()).isZero()
    }

    @Test
    fun `a collector that stops, fails or is cancelled releases the lock`() = test {
        val endless = service.stream(name) { flow { emit(holders()).also { awaitCancellation() } } }
        assertThat(endless.first()).isEqualTo(1)
        assertThat(holders()).isZero()
        failureOf<IllegalStateException> { endless.collect { error("broken") } }
        assertThat(holders()).isZero()
        val collector = launch { endless.collect() }
        until { holders() == 1 }
        collector.cancelAndJoin()
        awaitFree()
        // As WebFlux consumes it.
        assertThat(endless.asFlux().asFlow().first()).isEqualTo(1)
        awaitFree()
    }

    @Test
    fun `a loss cancels the collection`() = test {
        val endless = service.stream(name) { flow { emit(1).also { awaitCancellation() } } }
        failureOf<LockLostException> { endless.collect { revoke() } }
    }

    @Test
    fun `a busy lock skips or falls back`() = test {
        val holder = occupy()
        assertThat(service.streamSkipped(name).toList()).isEmpty()
        assertThat(service.streamWithFallback(name).toList()).containsExactly("busy $name")
        assertThat(service.streamOrder(OrderId(name)).toList()).containsExactly("busy $name")
        holder.cancelAndJoin()
        assertThat(service.streamWithFallback(name).toList()).containsExactly("ran")
    }

    @Test
    fun `the flow and its collector reenter the lock`() = test {
        val nested = service.stream(name) {
            flow { emit(withContext(NonCancellable) { service.impatient(name) }) }
        }
        val results = nested.map { withContext(Dispatchers.IO) { service.impatient(name) } }
        assertThat(results.toList()).containsExactly(1)
        nested.collect { client.withLock(name, ZERO) { increment() } }
        client.withLock(name) { nested.collect { service.skippedJob(name) { increment() } } }
        assertThat(count()).isEqualTo(2)
        assertThat(holders()).isZero()
    }

    @Test
    fun `the collector of nested flows reenters the lock`() = test {
        service.stream(name) { service.stream(name) { flowOf(1, 2) } }.collect {
            client.withLock(name, ZERO) { increment() }
        }
        assertThat(count()).isEqualTo(2)
    }

    @Test
    fun `a flow can hold several names or a permit`() = test {
        val ids = listOf(name + "a", name + "b")
        assertThat(
            service.streamAll(ids) {
                ids.map { holders(it) }
            }.single(),
        ).isEqualTo(listOf(1, 1))
        val semaphore = other.semaphore(name)
        assertThat(
            service.streamLimited(name) {
                semaphore.availablePermits()
            }.single(),
        ).isEqualTo(1)
        assertThat(ids.sumOf { holders(it) } + holders()).isZero()
    }
}
