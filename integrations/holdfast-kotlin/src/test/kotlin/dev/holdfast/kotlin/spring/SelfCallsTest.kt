package dev.holdfast.kotlin.spring

import dev.holdfast.kotlin.failureOf
import dev.holdfast.spring.Locked
import dev.holdfast.spring.LockedDeclarationException
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.map
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.MethodSource
import org.springframework.beans.factory.annotation.Autowired
import org.springframework.context.annotation.Lazy
import java.util.concurrent.CompletableFuture.supplyAsync
import java.util.function.BiFunction
import java.util.function.Supplier

private fun later(work: () -> String) = work()

private suspend fun nextId() = 7L.also { yield() }

private fun SelfCallsTest.Stock.buySeven() = buy(7, 1)

/** A call within a bean causes a warning exactly if it takes no lock. */
class SelfCallsTest : ProgramFixture() {
    open class Stock : Program() {
        @Lazy
        @Autowired
        protected open lateinit var self: Stock

        open suspend fun start(): String = enter()

        open fun enter(): String = error("not overridden")

        @Locked("item:#{#id}")
        open fun buy(id: Long, count: Int = 1) = held()

        @Locked("item:#{#id}")
        open suspend fun buyLater(id: Long, count: Int = 1) = held().also { yield() }

        @Locked("item:#{#id}")
        internal open fun buyOrder(id: OrderId, count: Int = 1) = held()
    }

    interface Shop {
        fun buy(id: Long, count: Int): String

        suspend fun buyOne() = buy(7, 1)
    }

    class Unlocked {
        open class DefaultArgument : Stock() {
            override fun enter() = buy(7)
        }

        open class JavaLambda : Stock() {
            override fun enter(): String = supplyAsync { buy(7, 1) }.join()
        }

        open class KotlinLambda : Stock() {
            override fun enter() = later { buy(7, 1) }
        }

        open class NestedLambdas : Stock() {
            override fun enter() = later { supplyAsync { later { buy(7) } }.join() }
        }

        open class Coroutine : Stock() {
            override fun enter() = runBlocking { withContext(Dispatchers.IO) { buy(7, 1) } }
        }

        open class Suspending : Stock() {
            override suspend fun start() = buyLater(7, 1)
        }

        open class SuspendingArgument : Stock() {
            override suspend fun start() = buyLater(nextId() * 1, if (nextId() > 0) 1 else 2)
        }

        open class OtherBranch : Stock() {
            override suspend fun start() = if (nextId() < 0) "${nextId()}" else buy(7)
        }

        open class CatchBlock : Stock() {
            override fun enter() = try {
                error("first attempt")
            } catch (e: IllegalStateException) {
                buy(7)
            }
        }

        open class Loop : Stock() {
            override fun enter() = buildString { for (id in 7L..7L) append(buy(id)) }
        }

        open class ScopeFunction : Stock() {
            override fun enter() = with(this) { let { it.buy(7) } }
        }

        open class FlowOperator : Stock() {
            override suspend fun start() = flowOf(7L).map { buy(it, 1) }.single()
        }

        open class FunctionReference : Stock() {
            override fun enter() = sequenceOf(7L).map(::buy).single()
        }

        open class JavaReference : Stock() {
            override fun enter() = later { BiFunction(::buy).apply(7, 1) }
        }

        open class LocalFunction : Stock() {
            override fun enter(): String {
                fun local() = buy(7, 1)
                return local()
            }
        }

        open class AnonymousObject : Stock() {
            override fun enter() = object : Supplier<String> {
                override fun get() = buy(7, 1)
            }.get()
        }

        open class InnerClass : Stock() {
            inner class Worker {
                fun work() = buy(7)
            }

            override fun enter() = Worker().work()
        }

        open class Extension : Stock() {
            override fun enter() = buySeven()
        }

        open class LazyProperty : Stock() {
            private val first by lazy { buy(7, 1) }

            override fun enter() = first
        }

        open class RenamedFunction : Stock() {
            override fun enter() = buyOrder(OrderId("7"))
        }

        open class SuperOfAnotherFunction : Stock() {
            override suspend fun start() = super.buyLater(7, 1)
        }

        open class InterfaceBody :
            Stock(),
            Shop {
            override suspend fun start() = buyOne()
        }
    }

    class Correct {
        open class DefaultArgument : Stock() {
            override fun enter() = self.buy(7)
        }

        open class ArgumentFromThis : Stock() {
            override fun enter() = self.buy(if (held().isEmpty()) 7 else hashCode() + 1L)
        }

        open class JavaLambda : Stock() {
            override fun enter(): String = supplyAsync { self.buy(7, 1) }.join()
        }

        open class CapturedProxy : Stock() {
            override fun enter(): String {
                val proxy = self
                return later { supplyAsync { held() + proxy.buy(7) }.join() }
            }
        }

        open class Suspending : Stock() {
            override suspend fun start() = self.buyLater(nextId())
        }

        open class ScopeFunction : Stock() {
            override fun enter() = with(this) { held() } + with(self) { buy(7) }
        }

        open class FunctionReference : Stock() {
            override fun enter() = sequenceOf(7L).map(self::buy).single()
        }

        open class Extension : Stock() {
            override fun enter() = self.buySeven()
        }

        open class ReplacedField : Stock() {
            @Suppress("LeakingThis")
            @Lazy
            @Autowired
            private var target: Stock = this

            override fun enter() = target.buy(7)
        }

        open class Super : Stock() {
            override fun enter() = self.buy(7)

            override fun buy(id: Long, count: Int) = super.buy(id, count)
        }

        open class SuperInLambda : Stock() {
            override fun enter() = self.buy(7)

            override fun buy(id: Long, count: Int) = later { super.buy(id, count) }
        }

        open class SuspendingSuper : Stock() {
            override suspend fun start() = self.buyLater(7)

            override suspend fun buyLater(id: Long, count: Int) = super.buyLater(nextId(), count)
        }
    }

    private fun unlocked() = Unlocked::class.java.declaredClasses.sortedBy { it.name }

    private fun correct() = Correct::class.java.declaredClasses.sortedBy { it.name }

    @ParameterizedTest
    @MethodSource("unlocked")
    fun `a call on this is reported once`(bean: Class<Stock>) {
        val outcome = outcomeOf(bean) { start() }
        assertThat(outcome.held).isEmpty()
        assertThat(outcome.warnings).singleElement().asString()
            .containsPattern(", (enter|start|init|buyOne) calls buy(Later|Order)? on this")
    }

    @ParameterizedTest
    @MethodSource("correct")
    fun `a call through the proxy or super is locked and silent`(bean: Class<Stock>) {
        assertThat(outcomeOf(bean) { start() }).isEqualTo(Outcome("item:7"))
    }

    open class AlreadyLocked : Stock() {
        @Locked("item:7")
        open fun buyOne() = buy(7)
    }

    @Test
    fun `a caller that holds the lock passes strict mode, and can be exempted`() {
        val outcome = outcomeOf<AlreadyLocked> { buyOne() }
        assertThat(outcome.held).isEqualTo("item:7")
        assertThat(outcome.warnings.single()).contains("add AlreadyLocked.buyOne to")
        assertThat(outcomeOf(AlreadyLocked::class.java, "AlreadyLocked.buyOne") { buyOne() })
            .isEqualTo(Outcome("item:7"))
    }

    interface Buyer {
        suspend fun buy(id: Long): Long
    }

    /** Kotlin resumes a final function by calling it again, on `this`. */
    class FinalBuyer : Buyer {
        @Locked("item:#{#id}")
        override suspend fun buy(id: Long) = id + nextId()
    }

    @Test
    fun `resuming a function is not reported`() {
        assertThat(warningsDuring { start(client, FinalBuyer::class.java).close() }).isEmpty()
    }

    open class Direct : Stock() {
        override fun enter() = buy(7, 1)
    }

    @Test
    fun `a direct call fails startup`() {
        assertThat(failureOf<LockedDeclarationException> { start(client, Direct::class.java) })
            .hasMessageContaining("enter calls buy")
    }
}
