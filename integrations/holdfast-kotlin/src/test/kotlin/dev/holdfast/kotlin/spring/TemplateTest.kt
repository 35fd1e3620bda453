package dev.holdfast.kotlin.spring

import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.spring.HoldfastTemplate
import dev.holdfast.spring.LockedDeclarationException
import kotlinx.coroutines.reactor.mono
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Test
import org.springframework.transaction.reactive.TransactionContextManager
import java.io.IOException
import java.time.Duration

class TemplateTest : RedisFixture() {
    @Test
    fun `the template takes trailing lambdas, and keeps their types`() = test {
        start(client).use { context ->
            val call = context.getBean(HoldfastTemplate::class.java).lock(name)
            val held: Int = call.waitFor(Duration.ZERO).call { holders() }
            val nothing: String? = call.call { null }
            // Kotlin's own run would take no lock.
            var heldInRun = 0
            call.run { heldInRun = holders() }
            assertThat(listOf(held, heldInRun, nothing)).containsExactly(1, 1, null)
            assertThatThrownBy { call.tryRun { throw IOException() } }
                .isInstanceOf(IOException::class.java)
            assertThat(holders()).isZero()
        }
    }

    @Test
    fun `strict mode refuses a suspend function inside the caller's transaction`() = test {
        startStrict(client, Service::class.java).use { context ->
            val call = mono { context.getBean(Service::class.java).call(name) { increment() } }
            val inside = TransactionContextManager.currentContext()
                .doOnNext { it.isActualTransactionActive = true }
                .then(call)
                .contextWrite(TransactionContextManager.createTransactionContext())
            assertThatThrownBy { inside.block() }
                .isInstanceOf(LockedDeclarationException::class.java)
            awaitFree()
            call.block()
            assertThat(count()).isOne()
        }
    }
}
