package dev.holdfast.kotlin.spring

import dev.holdfast.Lease
import dev.holdfast.LockClient
import dev.holdfast.LockNotAcquiredException
import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.spring.EnableLocked
import dev.holdfast.spring.Locked
import dev.holdfast.spring.Locked.IfBusy
import dev.holdfast.spring.Locked.OnLost
import dev.holdfast.testing.LogCapture
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.yield
import org.junit.jupiter.api.AfterAll
import org.springframework.context.annotation.AnnotationConfigApplicationContext
import org.springframework.core.env.MapPropertySource
import org.springframework.transaction.annotation.EnableTransactionManagement

/** Two instances of an application, on the two clients. */
abstract class SpringFixture : RedisFixture() {
    private val contexts = listOf(client, other).map { start(it, Service::class.java) }
    protected val services = contexts.map { it.getBean(Service::class.java) }
    protected val service = services[0]

    @AfterAll
    fun closeContexts() = contexts.forEach { it.close() }
}

@EnableLocked
class Application

/** Starts an application, which leaves [client] open when it is closed. */
fun start(client: LockClient, vararg beans: Class<*>) = AnnotationConfigApplicationContext().apply {
    beanFactory.registerSingleton("lockClient", client)
    register(Application::class.java, *beans)
    refresh()
}

/** Like [start], in strict mode and with class proxies, as in Spring Boot. */
fun startStrict(client: LockClient, vararg beans: Class<*>, exempt: String = "") =
    AnnotationConfigApplicationContext().apply {
        val strict =
            mapOf("holdfast.spring.strict" to "true", "holdfast.spring.strict-exempt" to exempt)
        environment.propertySources.addFirst(MapPropertySource("test", strict))
        beanFactory.registerSingleton("lockClient", client)
        register(Application::class.java, ClassProxies::class.java, *beans)
        refresh()
    }

@EnableTransactionManagement(proxyTargetClass = true)
class ClassProxies

fun warningsDuring(block: () -> Unit): List<String> = LogCapture.of("dev.holdfast.spring").use {
    block()
    it.messages()
}

@JvmInline
value class OrderId(val text: String)

open class Service {
    @Locked("#{#id}")
    open suspend fun call(id: String, lease: Lease? = null, body: suspend (Lease) -> Any?): Any? =
        body(checkNotNull(lease))

    @Locked(names = ["#{#ids}"])
    open suspend fun callAll(
        ids: List<String>,
        lease: Lease? = null,
        body: suspend (Lease) -> Unit,
    ) = body(checkNotNull(lease))

    @Locked(name = "#{#id}", permits = "2")
    open suspend fun limited(id: String, body: suspend () -> Unit) = body()

    @Locked(name = "#{#id}", onLost = OnLost.LOG)
    open suspend fun guarded(id: String, lease: Lease? = null, body: suspend (Lease) -> Int): Int =
        body(checkNotNull(lease))

    @Locked(name = "#{#id}", waitFor = "0")
    open suspend fun impatient(id: String): Int = 1

    @Locked(name = "#{#id}", waitFor = "0", ifBusy = IfBusy.SKIP)
    open suspend fun skipped(id: String): String? = "ran"

    @Locked(name = "#{#id}", waitFor = "0", ifBusy = IfBusy.SKIP)
    open suspend fun skippedJob(id: String, body: suspend () -> Unit) = body()

    @Locked(name = "#{#id}", waitFor = "0", fallback = "busy")
    open suspend fun withFallback(id: String, body: suspend () -> String): String = body()

    @Suppress("UNUSED_PARAMETER")
    private suspend fun busy(id: String, body: suspend () -> String, e: LockNotAcquiredException) =
        yield().let { "busy " + e.lockName() }

    @Locked("#{#id}")
    open fun blocking(id: String): String = id

    @Locked("#{#id}")
    open fun stream(id: String, lease: Lease? = null, body: (Lease) -> Flow<Any>): Flow<Any> =
        body(checkNotNull(lease))

    @Locked(names = ["#{#ids}"])
    open fun streamAll(ids: List<String>, body: suspend () -> Any): Flow<Any> =
        flow { emit(body()) }

    @Locked(name = "#{#id}", permits = "2")
    open fun streamLimited(id: String, body: suspend () -> Any): Flow<Any> = flow { emit(body()) }

    @Locked(name = "#{#id}", waitFor = "0", ifBusy = IfBusy.SKIP)
    open fun streamSkipped(id: String): Flow<String> = flowOf("ran")

    @Locked(name = "#{#id}", waitFor = "0", fallback = "streamBusy")
    open fun streamWithFallback(id: String): Flow<String> = flowOf("ran")

    fun streamBusy(id: String): Flow<String> = flowOf("busy $id")

    @Locked(name = "#{#id}", waitFor = "0", fallback = "orderBusy")
    open fun streamOrder(id: OrderId): Flow<String> = flowOf("ran")

    internal fun orderBusy(id: OrderId): Flow<String> = flowOf("busy ${id.text}")
}
