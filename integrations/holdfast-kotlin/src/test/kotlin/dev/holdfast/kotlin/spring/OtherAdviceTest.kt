package dev.holdfast.kotlin.spring

import dev.holdfast.LockLostException
import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.kotlin.failureOf
import dev.holdfast.spring.Locked
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.toList
import kotlinx.coroutines.launch
import org.aspectj.lang.annotation.Aspect
import org.aspectj.lang.annotation.Before
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.springframework.context.annotation.AnnotationConfigApplicationContext
import org.springframework.context.annotation.EnableAspectJAutoProxy
import org.springframework.transaction.ReactiveTransaction
import org.springframework.transaction.ReactiveTransactionManager
import org.springframework.transaction.TransactionDefinition
import org.springframework.transaction.annotation.EnableTransactionManagement
import org.springframework.transaction.annotation.Transactional
import reactor.core.publisher.Mono
import reactor.core.scheduler.Schedulers
import java.time.Duration
import java.util.concurrent.CopyOnWriteArrayList
import java.util.concurrent.atomic.AtomicInteger

/** `@Locked` beside a reactive transaction and an aspect, behind an interface proxy. */
class OtherAdviceTest : RedisFixture() {
    interface Orders {
        suspend fun pay(id: String, body: suspend () -> Int): Int

        fun list(id: String): Flow<Int>

        suspend fun audited(id: String): Int
    }

    @EnableTransactionManagement
    @EnableAspectJAutoProxy
    class Advice

    open class LockedOrders : Orders {
        @Locked("#{#id}")
        @Transactional
        override suspend fun pay(id: String, body: suspend () -> Int): Int = body()

        @Locked("#{#id}")
        @Transactional
        override fun list(id: String): Flow<Int> = flowOf(1, 2)

        @Locked("#{#id}")
        override suspend fun audited(id: String): Int = 3
    }

    @Aspect
    class Audit {
        val calls = AtomicInteger()

        @Before("execution(* audited(..))")
        fun count() {
            calls.incrementAndGet()
        }
    }

    /** Ends each transaction on another thread, and records whether the lock is held by then. */
    private inner class Transactions : ReactiveTransactionManager {
        val ends = CopyOnWriteArrayList<String>()

        override fun getReactiveTransaction(definition: TransactionDefinition?) =
            later().thenReturn<ReactiveTransaction>(object : ReactiveTransaction {})

        override fun commit(transaction: ReactiveTransaction) = end("commit")

        override fun rollback(transaction: ReactiveTransaction) = end("rollback")

        private fun later() = Mono.delay(Duration.ofMillis(10), Schedulers.boundedElastic())

        private fun end(how: String) = later().doOnNext { ends += "$how ${holders()}" }.then()
    }

    private fun application(transactions: Transactions) =
        AnnotationConfigApplicationContext().apply {
            beanFactory.registerSingleton("lockClient", client)
            beanFactory.registerSingleton("transactionManager", transactions)
            register(Application::class.java, Advice::class.java)
            register(Audit::class.java, LockedOrders::class.java)
            refresh()
        }

    @Test
    fun `the lock surrounds the commit and the rollback`() = test {
        val transactions = Transactions()
        application(transactions).use { context ->
            val orders = context.getBean(Orders::class.java)
            assertThat(orders.pay(name) { 7 }).isEqualTo(7)
            assertThat(orders.list(name).toList()).containsExactly(1, 2)
            val started = CompletableDeferred<Unit>()
            val caller =
                launch { orders.pay(name) { started.complete(Unit).let { awaitCancellation() } } }
            started.await()
            caller.cancel()
            awaitFree()
            assertThat(transactions.ends).containsExactly("commit 1", "commit 1", "rollback 1")
        }
    }

    @Test
    fun `an aspect inside the lock finds its invocation`() = test {
        application(Transactions()).use { context ->
            assertThat(context.getBean(Orders::class.java).audited(name)).isEqualTo(3)
            assertThat(context.getBean(Audit::class.java).calls).hasValue(1)
        }
    }

    @Test
    fun `a loss rolls the transaction back`() = test {
        val transactions = Transactions()
        application(transactions).use { context ->
            val orders = context.getBean(Orders::class.java)
            failureOf<LockLostException> {
                orders.pay(name) { revoke().let { awaitCancellation() } }
            }
            assertThat(transactions.ends).containsExactly("rollback 0")
        }
    }
}
