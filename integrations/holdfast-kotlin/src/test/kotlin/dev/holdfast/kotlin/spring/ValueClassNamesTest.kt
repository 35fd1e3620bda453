package dev.holdfast.kotlin.spring

import dev.holdfast.kotlin.withLock
import dev.holdfast.spring.Locked
import kotlinx.coroutines.Dispatchers
import kotlinx.coroutines.launch
import kotlinx.coroutines.runBlocking
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test

/** A value class has two texts in lock names, unless its `toString()` is that of its value. */
class ValueClassNamesTest : ProgramFixture() {
    @JvmInline
    value class Id(val value: Long)

    data class Payment(val account: Id, val amount: Long = 7)

    open class Accounts : Program() {
        @Locked("a:#{#id}")
        open fun bare(id: Id) = held()

        @Locked("a:#{#p1}")
        open fun positional(amount: Long, id: Id) = held()

        @Locked("a:#{#root.args[0]}")
        open fun indexed(id: Id) = held()

        @Locked(names = ["a:#{#payments.![account]}"])
        open fun projected(payments: List<Payment>) = held()

        @Locked("a:#{#payment.account}")
        open fun property(payment: Payment) = held()

        @Locked("a:#{#id}")
        open fun nullable(id: Id?) = held()

        @Locked("#{'a:' + #id}")
        open fun concatenated(id: Id?) = held()

        @Locked("a:#{#id.toString()}")
        open fun converted(id: Id?) = held()

        @Locked("a:#{#id}")
        open fun <T> generic(id: T) = held()

        @Locked(names = ["a:#{#ids}"])
        open fun several(ids: List<Id>) = held()

        @Locked(names = ["a:#{#ids.![value]}", "a:#{#id.value}", "a:#{#payment.amount}"])
        open fun unwrapped(ids: List<Id>, id: Id?, payment: Payment, unused: Id) = held()
    }

    private val id = Id(7)

    private fun assertWarns(held: String, call: suspend Accounts.() -> String) {
        val outcome = outcomeOf(call)
        assertThat(outcome.held).isEqualTo(held)
        assertThat(outcome.warnings).singleElement().asString()
            .contains("uses the value class ${Id::class.java.name}", "Override toString()")
    }

    @Test
    fun `both texts keep their names, and cause a warning`() {
        assertWarns("a:7") { bare(id) }
        assertWarns("a:7") { positional(1, id) }
        assertWarns("a:7") { indexed(id) }
        assertWarns("a:7") { projected(listOf(Payment(id))) }
        assertWarns("a:7") { property(Payment(id)) }
        assertWarns("a:Id(value=7)") { nullable(id) }
        assertWarns("a:Id(value=7)") { concatenated(id) }
        assertWarns("a:Id(value=7)") { converted(id) }
        assertWarns("a:Id(value=7)") { generic(id) }
        assertWarns("a:Id(value=7)") { several(listOf(id)) }
    }

    @Test
    fun `a plain value or an exempt function is silent`() {
        assertThat(outcomeOf<Accounts> { unwrapped(listOf(id), id, Payment(id), id) })
            .isEqualTo(Outcome("a:7"))
        assertThat(outcomeOf(Accounts::class.java, "Accounts.bare") { bare(id) })
            .isEqualTo(Outcome("a:7"))
    }

    @JvmInline
    value class PlainId(val value: Long) {
        override fun toString() = value.toString()
    }

    open class Corrected {
        @Locked("a:#{#id}")
        open fun bare(id: PlainId, work: () -> Unit) = work()

        @Locked(names = ["a:#{#ids}"])
        open fun several(ids: List<PlainId>, work: () -> Unit) = work()

        @Locked(names = ["a:#{#ids}", "a:Id(value=#{#ids})"])
        open fun duringDeploy(ids: List<PlainId>, work: () -> Unit) = work()
    }

    /** Runs each writer 20 times, all at once, and expects every update and no warning. */
    private fun assertExclusive(vararg writers: suspend Corrected.(() -> Unit) -> Unit) = test {
        val outcome = outcomeOf<Corrected> {
            withContext(Dispatchers.IO) {
                for (write in writers) {
                    launch { repeat(20) { write { runBlocking { increment() } } } }
                }
            }
            ""
        }
        assertThat(outcome.warnings).isEmpty()
        assertThat(count()).isEqualTo(20 * writers.size)
    }

    @Test
    fun `with the advised toString, all forms share one lock`() = assertExclusive(
        { bare(PlainId(7), it) },
        { several(listOf(PlainId(7)), it) },
        { work -> other.withLock("a:${PlainId(7)}") { work() } },
    )

    @Test
    fun `both names exclude an instance with the old text`() = assertExclusive(
        { duringDeploy(listOf(PlainId(7)), it) },
        { work -> other.withLock("a:$id") { work() } },
    )
}
