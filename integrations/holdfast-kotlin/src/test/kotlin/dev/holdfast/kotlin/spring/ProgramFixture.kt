package dev.holdfast.kotlin.spring

import dev.holdfast.LockClient
import dev.holdfast.kotlin.RedisFixture
import kotlinx.coroutines.runBlocking
import org.springframework.beans.factory.annotation.Autowired

/** A bean whose functions return the locks that they see in the store. */
open class Program {
    @Autowired
    private lateinit var locks: LockClient

    open fun held(): String =
        locks.list("*").use { all -> all.map { it.name() }.sorted().toList() }.joinToString(" ")
}

/** Runs small programs in strict mode, each in an application of its own. */
abstract class ProgramFixture : RedisFixture() {
    data class Outcome(val held: String, val warnings: List<String> = listOf())

    fun <T : Any> outcomeOf(
        bean: Class<out T>,
        exempt: String = "",
        call: suspend T.() -> String,
    ): Outcome {
        var held = ""
        val warnings = warningsDuring {
            startStrict(client, bean, exempt = exempt).use {
                held = runBlocking { it.getBean(bean).call() }
            }
        }
        return Outcome(held, warnings)
    }

    inline fun <reified T : Any> outcomeOf(noinline call: suspend T.() -> String) =
        outcomeOf(T::class.java, "", call)
}
