package dev.holdfast.kotlin.spring

import dev.holdfast.spring.Locked
import dev.holdfast.spring.Locks
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.coroutineScope
import kotlinx.coroutines.launch
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

/** A function that Kotlin compiles in a special way gets its lock, or causes a warning. */
class CompiledFunctionsTest : ProgramFixture() {
    private val locked = Outcome("item:7")

    private fun assertWarns(outcome: Outcome, warning: String, held: String = "") {
        assertThat(outcome.held).isEqualTo(held)
        assertThat(outcome.warnings).singleElement().asString().contains(warning)
    }

    open class Features : Program() {
        open val defaultId = 7L

        @Locked("item:#{#id}")
        open fun withDefault(id: Long = defaultId, work: () -> String = { held() }) = work()

        @Locked("item:#{#id}")
        internal open fun hidden(id: Long) = held()

        @Locked("item:#{#id}")
        open fun result(id: Long) = runCatching { held() }

        @Locked("item:#{#id}")
        open fun unsigned(id: UInt) = held()

        @Locked(names = ["item:#{#ids}"])
        open fun several(vararg ids: Long, count: Int = 1) = held()

        @Locked("item:#{#id}")
        open fun String.byName(id: Long) = held()

        @Locked("item:#{#root.args[1]}")
        open fun String.byIndex(id: Long) = held()

        @Locked("item:#{#p0}")
        open fun Long.byReceiver() = held()

        @Locked("item:7")
        @JvmSynthetic
        open fun synthetic() = held()

        @get:Locked("item:7")
        open val property get() = held()
    }

    @Test
    fun `most features get the expected lock`() {
        val calls = listOf<suspend Features.() -> String>(
            { withDefault() },
            { hidden(7) },
            { result(7).getOrThrow() },
            { unsigned(7u) },
            { several(7) },
            { "shop".byName(7) },
            { "shop".byIndex(7) },
            { 7L.byReceiver() },
            { synthetic() },
            { property },
        )
        assertThat(calls.map { outcomeOf(it) }).containsOnly(locked)
    }

    open class Generic<T> : Program() {
        @Locked("item:#{#id}")
        open fun update(id: T) = held()
    }

    open class Primitive : Generic<Long>() {
        override fun update(id: Long) = super.update(id)
    }

    open class Repeated : Generic<Long>() {
        @Locked("item:#{#id}")
        override fun update(id: Long) = super.update(id)
    }

    open class Text : Generic<String>() {
        override fun update(id: String) = super.update(id)
    }

    @Test
    fun `an override with a primitive warns unless it repeats the annotation`() {
        assertWarns(outcomeOf<Primitive> { update(7) }, "Repeat @Locked")
        assertThat(outcomeOf<Repeated> { update(7) }).isEqualTo(locked)
        assertThat(outcomeOf<Generic<Long>>(Repeated::class.java) { update(7) }).isEqualTo(locked)
        assertThat(outcomeOf<Text> { update("7") }).isEqualTo(locked)
    }

    interface WithBody {
        @Locked("item:#{#id}")
        fun buy(id: Long = 7): String = Locks.currentLease().orElseThrow().name()
    }

    open class Inherits : WithBody

    open class Delegates : WithBody by Inherits()

    @Test
    fun `a function of an interface is locked if it is inherited or delegated`() {
        assertThat(outcomeOf<Inherits> { buy() }).isEqualTo(locked)
        assertThat(outcomeOf<Delegates> { buy() }).isEqualTo(locked)
    }

    open class Reified : Program() {
        @Locked("item:7")
        inline fun <reified T> buy() = held()
    }

    open class WithCompanion : Program() {
        companion object Sales {
            @Locked("item:7")
            fun buy(program: Program) = program.held()
        }
    }

    @Test
    fun `a function that no proxy reaches causes a warning`() {
        assertWarns(outcomeOf<Reified> { buy<Int>() }, "buy is @Locked and final or inline")
        assertWarns(outcomeOf<WithCompanion> { WithCompanion.buy(this) }, "in a companion object")
    }

    open class ReadsInDefault : Program() {
        @Locked("item:7")
        open fun buy(seen: String = held()) = seen
    }

    open class ReturnsLambda : Program() {
        @Locked("item:7")
        open fun buy(): suspend (Int) -> String = { held() }
    }

    @Test
    fun `code that runs before or after the lock causes a warning`() {
        assertWarns(outcomeOf<ReadsInDefault> { buy() }, "buy calls held before the lock")
        assertWarns(outcomeOf<ReturnsLambda> { buy()(1) }, "returns a suspend lambda")
    }

    open class Launches : Program() {
        @Locked("item:7")
        open fun CoroutineScope.buy(seen: StringBuilder) {
            launch { seen.append(held()) }
        }
    }

    open class AwaitsChildren : Program() {
        @Locked("item:7")
        open suspend fun buy(seen: StringBuilder) {
            coroutineScope { launch { seen.append(held()) } }
        }
    }

    @Test
    fun `a function that can launch work in its caller's scope causes a warning`() {
        val outcome = outcomeOf<Launches> {
            StringBuilder().also { coroutineScope { buy(it) } }.toString()
        }
        assertWarns(outcome, "receives a CoroutineScope")
        assertThat(outcomeOf<AwaitsChildren> { buildString { buy(this) } }).isEqualTo(locked)
    }

    open class Skips {
        @Locked(name = "busy", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
        open fun result() = runCatching { "ran" }

        @Locked(name = "busy", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
        open fun nullable(): Result<String>? = runCatching { "ran" }

        @Locked(name = "busy", waitFor = "0", ifBusy = Locked.IfBusy.SKIP)
        open fun job() {}
    }

    @Test
    fun `a skipped Result looks like a success, and warns unless it is nullable`() {
        val outcome = other.lock("busy").acquire().use {
            outcomeOf<Skips> { "${result().isSuccess} ${nullable()}" }
        }
        assertWarns(outcome, "add Skips.result to", held = "true null")
    }

    open class Positional : Program() {
        @Locked("item:#{#p0}")
        open fun String.buy(id: Long) = held()
    }

    @Test
    fun `a position that counts a receiver keeps its name, and causes a warning`() {
        assertWarns(outcomeOf<Positional> { "shop".buy(7) }, "#root.args[N]", held = "item:shop")
    }
}
