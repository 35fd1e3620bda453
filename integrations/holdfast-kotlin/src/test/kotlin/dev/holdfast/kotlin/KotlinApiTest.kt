package dev.holdfast.kotlin

import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import java.lang.reflect.Method
import java.lang.reflect.Modifier
import kotlin.reflect.KParameter
import kotlin.reflect.jvm.kotlinFunction

/**
 * Programs written against a release still link and compile. `PublicApiTest` cannot check that for
 * Kotlin, where parameter names and defaults are API.
 */
class KotlinApiTest {
    @Test
    fun `every released function keeps its signature`() {
        val released = javaClass.getResource("/released-api.txt")!!.readText().lines()
        val methods = Class.forName("dev.holdfast.kotlin.LocksKt").declaredMethods
        val current = methods.filter { Modifier.isPublic(it.modifiers) }.flatMap(::signatures)

        assertThat(current).containsAll(released.filter { it.isNotEmpty() && !it.startsWith("#") })
    }

    /** What a caller links against, and what it compiles against. */
    private fun signatures(method: Method): List<String> {
        val function = if (method.isSynthetic) null else method.kotlinFunction
        return listOfNotNull(
            method.toGenericString(),
            function?.run {
                "$visibility $name(${parameters.joinToString(transform = ::describe)})"
            },
        )
    }

    private fun describe(parameter: KParameter): String {
        val name = parameter.name ?: "this"
        val nullable = if (parameter.type.isMarkedNullable) "?" else ""
        return if (parameter.isOptional) "$name$nullable = default" else "$name$nullable"
    }
}
