package dev.holdfast.kotlin.spring

import dev.holdfast.Lease
import dev.holdfast.spring.Locked
import dev.holdfast.spring.Locks
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.yield
import org.assertj.core.api.Assertions.assertThat
import org.assertj.core.api.Assertions.assertThatThrownBy
import org.junit.jupiter.api.Assumptions.assumeTrue
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.MethodSource
import org.springframework.aop.support.AopUtils
import java.util.Optional

private const val UNLOCKED = "is @Locked, but calls through its generic supertype take no lock"

/** Whether the tests are compiled as Kotlin 2.4 or newer. */
val bridgesHaveAnnotations =
    BridgesTest::class.java.getAnnotation(Metadata::class.java).metadataVersion
        .let { (major, minor) -> KotlinVersion(major, minor).isAtLeast(2, 4) }

private fun current(): String = Locks.currentLease().map { it.name() }.orElse("")

/**
 * A call through a supertype takes the lock of a direct call, or startup warns. The build compiles
 * this in the lowest and the newest language version: from 2.4, bridge methods have annotations.
 */
class BridgesTest : ProgramFixture() {
    private val locked = Outcome("item:7")

    /** Both of its texts are the same, so it causes no warning in a name. */
    @JvmInline
    value class Id(val value: Long) {
        override fun toString() = "$value"
    }

    interface Handler<T, R> {
        fun handle(id: T): R
    }

    interface Suspending<T, R> {
        suspend fun handle(id: T): R
    }

    interface Mixed<A, B> {
        fun handle(factor: Long, first: A, second: B, lease: Lease? = null): String
    }

    interface Finder {
        fun find(id: Long): Any
    }

    interface Declared<T> {
        @Locked("item:#{#id}")
        fun handle(id: T): String
    }

    @Locked("item:#{#id}")
    annotation class ItemLock

    /** Calls a bean through [type], with a class proxy or with an interface proxy. */
    private fun <T : Any> through(
        type: Class<T>,
        bean: Class<*>,
        classProxy: Boolean,
        call: suspend T.() -> Any?,
    ): Outcome {
        var held = ""
        val warnings = warningsDuring {
            (if (classProxy) startStrict(client, bean) else start(client, bean)).use { context ->
                val proxy = context.getBeansOfType(type).values.single(AopUtils::isAopProxy)
                assertThat(AopUtils.isCglibProxy(proxy)).isEqualTo(classProxy)
                held = runBlocking { proxy.call().toString() }
            }
        }
        return Outcome(held, warnings)
    }

    private inline fun <reified T : Any> throughBoth(
        bean: Class<out T>,
        noinline call: suspend T.() -> Any?,
    ) = listOf(true, false).map { through(T::class.java, bean, it, call) }

    private inline fun <reified T : Any> throughInterface(
        bean: Class<out T>,
        noinline call: suspend T.() -> Any?,
    ) = through(T::class.java, bean, classProxy = false, call)

    private fun assertWarns(outcome: Outcome, warning: String = UNLOCKED) {
        assertThat(outcome.warnings).singleElement().asString().contains(warning)
    }

    private fun assertLockedIfCopied(outcomes: List<Outcome>) = outcomes.forEach {
        if (bridgesHaveAnnotations) assertThat(it).isEqualTo(locked) else assertWarns(it)
    }

    class Overrides {
        open class ByName : Handler<Id, String> {
            @Locked("item:#{#id}")
            override fun handle(id: Id) = current()
        }

        /** Arithmetic fails on a boxed id. */
        open class ByPosition : Handler<Id, String> {
            @Locked("item:#{#p0 * 1}")
            override fun handle(id: Id) = current()
        }

        open class ByIndex : Handler<Id, String> {
            @Locked(names = ["item:#{#root.args[0] * 1}"])
            override fun handle(id: Id) = current()
        }

        open class Constant : Handler<Id, String> {
            @Locked("item:7")
            override fun handle(id: Id) = current()
        }

        open class Composed : Handler<Id, String> {
            @ItemLock
            override fun handle(id: Id) = current()
        }

        open class Inherited : ByName() {
            override fun handle(id: Id) = super.handle(id)
        }

        open class Renamed : Parent() {
            @Locked("item:#{#id}")
            override fun handle(id: Id) = super.handle(id)
        }

        open class Adopted :
            Unrelated(),
            Handler<Id, String>

        open class FromInterface : WithBody

        open class BesideDelegate : Handler<Id, String> by Parent() {
            @Locked("item:#{#id}")
            override fun handle(id: Id) = current()
        }
    }

    open class Parent : Handler<Id, String> {
        @Locked("parent")
        override fun handle(id: Id) = current()
    }

    open class Unrelated {
        @Locked("item:#{#id}")
        open fun handle(id: Id) = current()
    }

    interface WithBody : Handler<Id, String> {
        @Locked("item:#{#id}")
        override fun handle(id: Id) = current()
    }

    private fun overrides() = Overrides::class.java.declaredClasses.sortedBy { it.name }

    @ParameterizedTest
    @MethodSource("overrides")
    fun `an override with a value class is locked or warns`(bean: Class<Handler<Id, String>>) {
        assertLockedIfCopied(throughBoth(bean) { handle(Id(7)) })
    }

    open class OfNullable : Handler<OrderId?, String> {
        @Locked("item:#{#id?.length() ?: 7}")
        override fun handle(id: OrderId?) = current()
    }

    open class OfResult : Handler<Long, Result<String>> {
        @Locked("item:#{#id}")
        override fun handle(id: Long) = runCatching { current() }
    }

    open class OfFlow :
        Program(),
        Handler<Id, Flow<String>> {
        @Locked("item:#{#id}")
        override fun handle(id: Id) = flow { emit(held()) }
    }

    open class OfSeveral : Mixed<Id, OrderId> {
        @Locked("item:#{#factor * #first + #second.length()}")
        override fun handle(factor: Long, first: Id, second: OrderId, lease: Lease?) =
            lease?.name().orEmpty()
    }

    open class FindsValueClass : Finder {
        @Locked("item:#{#id}")
        override fun find(id: Long) = OrderId(current())
    }

    @Test
    fun `other signatures with a value class are locked or warn`() {
        assertLockedIfCopied(
            throughBoth<Handler<OrderId?, String>>(OfNullable::class.java) { handle(null) } +
                throughBoth<Handler<OrderId?, String>>(OfNullable::class.java) {
                    handle(OrderId("1234567"))
                } +
                throughBoth<Handler<Long, Result<String>>>(OfResult::class.java) {
                    handle(7).getOrThrow()
                } +
                throughBoth<Handler<Id, Flow<String>>>(OfFlow::class.java) {
                    handle(Id(7)).single()
                } +
                throughBoth<Mixed<Id, OrderId>>(OfSeveral::class.java) {
                    handle(2, Id(3), OrderId("x"))
                } +
                throughBoth<Finder>(FindsValueClass::class.java) { (find(7) as OrderId).text },
        )
    }

    @Test
    fun `a call through the class is locked`() {
        assertThat(outcomeOf<Overrides.ByName> { handle(Id(7)) }.held).isEqualTo("item:7")
        assertThat(outcomeOf<OfResult> { handle(7).getOrThrow() }.held).isEqualTo("item:7")
    }

    open class ReadsBox : Handler<OrderId, String> {
        @Locked("item:#{#p0.text}")
        override fun handle(id: OrderId) = current()
    }

    open class PrintsBox : Handler<OrderId, String> {
        @Locked("#{#root.method.name}:#{#p0}")
        override fun handle(id: OrderId) = current()
    }

    open class LocksBothTexts : Handler<OrderId, String> {
        @Locked(names = ["item:#{#p0}", "item:#{#id}"])
        override fun handle(id: OrderId) = current()
    }

    @Test
    fun `a name that released versions evaluate on the bridge stays the same`() {
        assumeTrue(bridgesHaveAnnotations, "needs Kotlin 2.4")
        val call: suspend Handler<OrderId, String>.() -> String = { handle(OrderId("7")) }
        assertThat(
            throughBoth<Handler<OrderId, String>>(ReadsBox::class.java, call),
        ).containsOnly(locked)

        val outcome = throughInterface<Handler<OrderId, String>>(PrintsBox::class.java, call)
        assertThat(outcome.held).isEqualTo("handle:OrderId(text=7)")
        assertWarns(outcome, "which has two texts")

        val both = throughInterface<Handler<OrderId, String>>(LocksBothTexts::class.java, call)
        assertThat(both.held).contains("item:7", "item:OrderId(text=7)")

        assertThatThrownBy {
            throughInterface<Handler<OrderId, String>>(ReadsBox::class.java) { handle(OrderId("")) }
        }.hasMessageContaining("is empty")
    }

    @JvmInline
    value class Items(val flow: Flow<String>)

    @JvmInline
    value class Found(val item: Optional<String>)

    open class WrapsFlow : Handler<Id, Items> {
        @Locked("item:7")
        override fun handle(id: Id) = Items(flow { emit("ran") })
    }

    open class WrapsOptional : Handler<Id, Found?> {
        @Locked(name = "item:7", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
        override fun handle(id: Id): Found? = Found(Optional.of("ran"))
    }

    @Test
    fun `a value class around a flow is returned as it is, and startup warns`() {
        throughBoth<Handler<Id, Items>>(WrapsFlow::class.java) { handle(Id(7)).flow.single() }
            .forEach {
                assertThat(it.held).isEqualTo("ran")
                assertWarns(it)
            }
    }

    @Test
    fun `a skipped call returns null for a value class around an Optional`() {
        assumeTrue(bridgesHaveAnnotations, "needs Kotlin 2.4")
        other.lock("item:7").acquire().use {
            val bean = WrapsOptional::class.java
            val outcome = throughInterface<Handler<Id, Found?>>(bean) { handle(Id(7)) }
            assertThat(outcome.held).isEqualTo("null")
        }
    }

    open class OfLong : Handler<Long, String> {
        @Locked("item:#{#id}")
        override fun handle(id: Long) = current()
    }

    open class FindsText : Finder {
        @Locked("item:#{#id}")
        override fun find(id: Long): String = current()
    }

    open class OfText : Declared<String> {
        override fun handle(id: String) = current()
    }

    open class Delegates : Declared<String> by OfText()

    @Test
    fun `an override without a value class is locked and silent`() {
        assertThat(
            throughBoth<Handler<Long, String>>(OfLong::class.java) { handle(7) } +
                throughBoth<Finder>(FindsText::class.java) { find(7) } +
                throughBoth<Declared<String>>(OfText::class.java) { handle("7") } +
                throughBoth<Declared<String>>(Delegates::class.java) { handle("7") },
        ).containsOnly(locked)
    }

    open class Suspends :
        Program(),
        Suspending<Id, String> {
        @Locked("item:#{#id}")
        override suspend fun handle(id: Id) = held().also { yield() }
    }

    @Test
    fun `a suspend function warns unless an interface proxy locks it`() {
        val bean = Suspends::class.java
        val outcome = throughInterface<Suspending<Id, String>>(bean) { handle(Id(7)) }
        assertLockedIfCopied(listOf(outcome))
        assertWarns(outcomeOf<Suspends> { "" })
    }

    abstract class Base<T> {
        abstract fun handle(id: T): String
    }

    interface Fixed<T> {
        @Locked("interface")
        fun handle(id: T): String
    }

    class Unmatched {
        open class OfClass : Base<Id>() {
            @Locked("item:#{#id}")
            override fun handle(id: Id) = current()
        }

        @Locked("item:7")
        open class OnClass : Handler<Id, String> {
            override fun handle(id: Id) = current()
        }

        open class Overloaded : Overrides.ByName() {
            @Locked("overload")
            open fun handle(id: Int) = current()
        }
    }

    private fun unmatched() = Unmatched::class.java.declaredClasses.sortedBy { it.name }

    @ParameterizedTest
    @MethodSource("unmatched")
    fun `a bridge that gets no annotation or that of another function warns`(bean: Class<Any>) {
        assertWarns(outcomeOf(bean) { "" })
    }

    open class RenamesInterface : Fixed<Id> {
        @Locked("item:#{#id}")
        override fun handle(id: Id) = current()
    }

    @Test
    fun `the name in an interface does not silently replace that of the override`() {
        assertLockedIfCopied(throughBoth<Fixed<Id>>(RenamesInterface::class.java) { handle(Id(7)) })
    }

    open class FallsBack : Handler<Id, Result<String?>> {
        @Locked(name = "item:#{#id}", waitFor = "0", fallback = "busy")
        override fun handle(id: Id): Result<String?> = Result.success("ran")

        fun busy(id: Id) = Result.success("busy $id".takeIf { id.value == 7L })
    }

    open class FallsBackToNull : Handler<Id, OrderId?> {
        @Locked(name = "item:7", waitFor = "0", fallback = "busy")
        override fun handle(id: Id): OrderId? = OrderId("ran")

        fun busy(id: Id) = OrderId("busy").takeIf { id.value == 7L }
    }

    open class FallsBackLater : Suspending<Id, String> {
        @Locked(name = "item:#{#id}", waitFor = "0", fallback = "busy")
        override suspend fun handle(id: Id) = "ran"

        suspend fun busy(id: Id) = "busy $id".also { yield() }
    }

    open class Skips : Handler<Id, Optional<String>?> {
        @Locked(name = "item:#{#id}", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
        override fun handle(id: Id): Optional<String>? = Optional.of("ran")
    }

    @Test
    fun `a busy lock gives the result of a direct call`() {
        assumeTrue(bridgesHaveAnnotations, "needs Kotlin 2.4")
        other.lock("item:7").acquire().use {
            other.lock("item:8").acquire().use {
                val results = throughBoth<Handler<Id, Result<String?>>>(FallsBack::class.java) {
                    "${handle(Id(7))} ${handle(Id(8))}"
                }
                assertThat(results).containsOnly(Outcome("Success(busy 7) Success(null)"))
            }
            val nullable = throughBoth<Handler<Id, OrderId?>>(FallsBackToNull::class.java) {
                "${handle(Id(7))?.text} ${handle(Id(8))}"
            }
            assertThat(nullable).containsOnly(Outcome("busy null"))
            val later = throughInterface<Suspending<Id, String>>(FallsBackLater::class.java) {
                handle(Id(7))
            }
            assertThat(later).isEqualTo(Outcome("busy 7"))
            val skipped = throughBoth<Handler<Id, Optional<String>?>>(Skips::class.java) {
                handle(Id(7))
            }
            assertThat(skipped).containsOnly(Outcome("Optional.empty"))
        }
    }

    interface Batch<T> {
        fun handle(id: T): String

        fun first(ids: List<T>) = handle(ids[0])
    }

    open class CallsItself : Batch<Id> {
        @Locked("item:#{#id}")
        override fun handle(id: Id) = current()
    }

    open class CalledByJava : JavaBatch<Id> {
        @Locked("item:#{#id}")
        override fun handle(id: Id) = current()
    }

    @Test
    fun `a call of the bridge on this is reported once`() {
        val warning = if (bridgesHaveAnnotations) "first calls handle on this" else UNLOCKED
        assertWarns(outcomeOf<CallsItself> { first(listOf(Id(7))) }, warning)
        assertWarns(outcomeOf<CalledByJava> { first(listOf(Id(7))) }, warning)
    }

    /** Its bridge `size` is final, and not synthetic. */
    open class Sized : Collection<String> {
        @get:Locked("item:7")
        override val size get() = current().removePrefix("item:").toIntOrNull() ?: 0

        override fun iterator() = listOf<String>().iterator()

        override fun contains(element: String) = false

        override fun containsAll(elements: Collection<String>) = false

        override fun isEmpty() = false
    }

    @Test
    fun `a final bridge is locked and silent`() {
        assumeTrue(bridgesHaveAnnotations, "needs Kotlin 2.4")
        assertThat(throughInterface<Collection<String>>(Sized::class.java) { "item:$size" })
            .isEqualTo(locked)
    }
}
