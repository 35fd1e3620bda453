package dev.holdfast.kotlin.spring

import dev.holdfast.LockClient
import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.kotlin.withLock
import dev.holdfast.spring.Locked
import dev.holdfast.spring.Locked.Release
import dev.holdfast.spring.ReleaseSettings
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.NonCancellable
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.reactor.mono
import kotlinx.coroutines.withContext
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterAll
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import org.springframework.context.annotation.AnnotationConfigApplicationContext
import org.springframework.http.server.reactive.HttpHandler
import org.springframework.http.server.reactive.ReactorHttpHandlerAdapter
import org.springframework.web.bind.annotation.GetMapping
import org.springframework.web.bind.annotation.RequestParam
import org.springframework.web.bind.annotation.RestController
import org.springframework.web.reactive.config.EnableWebFlux
import org.springframework.web.server.WebExceptionHandler
import org.springframework.web.server.adapter.WebHttpHandlerBuilder
import reactor.core.publisher.Flux
import reactor.core.publisher.Hooks
import reactor.core.publisher.Mono
import reactor.core.publisher.Sinks
import reactor.core.scheduler.Schedulers
import reactor.netty.http.server.HttpServer
import java.net.Socket
import java.time.Duration
import java.util.concurrent.ConcurrentLinkedQueue
import java.util.concurrent.CountDownLatch

/** WebFlux cancels a request when its client disconnects. */
class DisconnectTest : RedisFixture() {
    /** What the handler of the current test does. */
    class Script {
        @Volatile
        var body: suspend () -> Unit = {}

        @Volatile
        var publisher: Mono<Void> = Mono.empty()

        /** The errors that have reached WebFlux's exception handlers. */
        val handled = ConcurrentLinkedQueue<Throwable>()
    }

    @EnableWebFlux
    @RestController
    open class Handlers(private val client: LockClient, private val script: Script) {
        @GetMapping("/withLock")
        open suspend fun block(@RequestParam id: String) = client.withLock(id) { script.body() }

        @GetMapping("/suspend")
        @Locked("#{#id}")
        open suspend fun function(@RequestParam id: String) = script.body()

        @GetMapping("/mono")
        @Locked("#{#id}")
        open fun single(@RequestParam id: String): Mono<Void> = mono { script.body() }.then()

        @GetMapping("/flow")
        @Locked("#{#id}")
        open fun values(@RequestParam id: String): Flow<String> = flow { script.body() }

        @GetMapping("/flux")
        @Locked("#{#id}")
        open fun several(@RequestParam id: String): Flux<String> =
            mono { script.body() }.thenMany(Flux.empty())

        @GetMapping("/unlocked")
        open suspend fun unlocked() = script.body()

        @GetMapping("/publisher")
        open fun publisher(): Mono<Void> = script.publisher

        @GetMapping("/lockedPublisher")
        @Locked("#{#id}")
        open fun lockedPublisher(@RequestParam id: String): Mono<Void> = script.publisher
    }

    private inner class Server(settings: ReleaseSettings) : AutoCloseable {
        val script = Script()

        @Volatile
        private var disconnected = CompletableDeferred<Unit>()
        private val context = AnnotationConfigApplicationContext().apply {
            beanFactory.registerSingleton("lockClient", client)
            beanFactory.registerSingleton("settings", settings)
            beanFactory.registerSingleton("script", script)
            register(Application::class.java, Handlers::class.java)
            refresh()
        }
        private val recorder = WebExceptionHandler { _, failure ->
            Mono.empty<Void>().also { script.handled += failure }
        }
        private val application = WebHttpHandlerBuilder.applicationContext(context)
            .exceptionHandlers { it.add(0, recorder) }
            .build()
        private val handler = HttpHandler { request, response ->
            val signal = disconnected
            application.handle(request, response).doFinally { signal.complete(Unit) }
        }
        private val server = HttpServer.create()
            .host("127.0.0.1")
            .handle(ReactorHttpHandlerAdapter(handler))
            .bindNow()

        /** Sends a request, disconnects after [ready], and waits until the server has noticed. */
        suspend fun abandon(path: String, ready: suspend () -> Unit) {
            disconnected = CompletableDeferred()
            Socket("127.0.0.1", server.port()).use {
                val request = "GET /$path?id=$name HTTP/1.1\r\nHost: localhost\r\n\r\n"
                it.getOutputStream().write(request.toByteArray())
                ready()
            }
            disconnected.await()
        }

        /** Disconnects as soon as [body] is running. */
        suspend fun abandonRunning(path: String, body: suspend () -> Unit) {
            val started = CompletableDeferred<Unit>()
            script.body = { started.complete(Unit).also { body() } }
            abandon(path) { started.await() }
        }

        override fun close() = context.use { server.disposeNow() }
    }

    private val server = Server(ReleaseSettings.defaults())

    @AfterAll
    fun closeServer() = server.close()

    @ParameterizedTest
    @ValueSource(strings = ["withLock", "suspend", "mono"])
    fun `work under a lock runs to its end`(path: String) = test {
        val reply = CompletableDeferred<Unit>()
        server.abandonRunning(path) { reply.await().also { increment() } }
        assertThat(holders()).isOne()
        reply.complete(Unit)
        other.withLock(name) { increment() }
        assertThat(count()).isEqualTo(2)
    }

    @ParameterizedTest
    @ValueSource(strings = ["withLock", "suspend", "mono"])
    fun `a waiting request leaves the queue`(path: String) = test {
        val holder = occupy()
        server.script.body = { increment() }
        server.abandon(path) { until { waiters() == 1 } }
        until { waiters() == 0 }
        holder.cancelAndJoin()
        assertThat(other.withLock(name) { count() }).isZero()
    }

    @ParameterizedTest
    @ValueSource(strings = ["flow", "flux"])
    fun `a stream is cancelled`(path: String) = test {
        server.abandonRunning(path) { awaitCancellation() }
        assertThat(other.withLock(name) { holders() }).isOne()
    }

    @Test
    fun `the rest of the request is cancelled, and its cleanup can take locks`() = test {
        val locked = CompletableDeferred<Unit>()
        val reply = CompletableDeferred<Unit>()
        server.script.body = {
            try {
                client.withLock(name) {
                    locked.complete(Unit)
                    reply.await()
                    client.withLock("$name:inner") { increment() }
                }
                awaitCancellation()
            } finally {
                withContext(NonCancellable) { client.withLock(name) { increment() } }
            }
        }
        server.abandon("unlocked") { locked.await() }
        reply.complete(Unit)
        until { count() == 2 }
        awaitFree()
    }

    @Test
    fun `an error that the cancellation causes reaches the exception handlers`() = test {
        val started = CompletableDeferred<Unit>()
        server.script.publisher = Mono.fromCallable {
            started.complete(Unit)
            CountDownLatch(1).await()
        }.subscribeOn(Schedulers.boundedElastic()).then()
        server.abandon("publisher") { started.await() }
        until { server.script.handled.any { it is InterruptedException } }
    }

    @Test
    fun `a failure of work that has outlasted its client is reported`() = test {
        val started = CompletableDeferred<Unit>()
        val reply = Sinks.empty<Void>()
        val failure = ArithmeticException()
        val reported = ConcurrentLinkedQueue<Throwable>()
        server.script.publisher = reply.asMono().doOnSubscribe { started.complete(Unit) }
        server.abandon("lockedPublisher") { started.await() }
        Hooks.onErrorDropped { reported += it }
        try {
            reply.tryEmitError(failure).orThrow()
            until { failure in reported }
        } finally {
            Hooks.resetOnErrorDropped()
        }
    }

    @ParameterizedTest
    @ValueSource(longs = [0, 50])
    fun `endless work is cancelled after the timeout`(millis: Long) = test {
        Server(ReleaseSettings(Release.AFTER_METHOD, Duration.ofMillis(millis))).use {
            it.abandonRunning("suspend") { awaitCancellation() }
            assertThat(other.withLock(name) { holders() }).isOne()
        }
    }
}
