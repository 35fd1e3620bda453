package dev.holdfast.kotlin.spring

import dev.holdfast.LockClient
import dev.holdfast.kotlin.failureOf
import dev.holdfast.spring.Locked
import dev.holdfast.spring.LockedDeclarationException
import io.reactivex.rxjava3.core.Completable
import io.reactivex.rxjava3.core.Flowable
import io.reactivex.rxjava3.subjects.PublishSubject
import io.smallrye.mutiny.Multi
import io.smallrye.mutiny.Uni
import kotlinx.coroutines.Deferred
import kotlinx.coroutines.Job
import kotlinx.coroutines.channels.Channel
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.StateFlow
import kotlinx.coroutines.flow.flowOf
import kotlinx.coroutines.flow.single
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.CsvSource
import org.reactivestreams.Publisher
import org.springframework.http.ResponseEntity
import org.springframework.web.context.request.async.DeferredResult
import org.springframework.web.context.request.async.WebAsyncTask
import org.springframework.web.servlet.mvc.method.annotation.SseEmitter
import org.springframework.web.servlet.mvc.method.annotation.StreamingResponseBody
import reactor.core.publisher.Flux
import reactor.core.publisher.Mono
import java.io.File
import java.net.URLClassLoader
import java.util.function.Supplier

private fun startAndClose(bean: Class<*>) =
    LockClient.connect("memory:").use { start(it, bean).close() }

/** Which declarations fail startup, with the real types of each library. */
class DeclarationsTest {
    open class Returns<T> {
        @Locked("x")
        open fun run(): T? = null
    }

    class Refused {
        open class OfJob : Returns<Job>()

        open class OfDeferred : Returns<Deferred<Int>>()

        open class OfSequence : Returns<Sequence<Int>>()

        open class OfChannel : Returns<Channel<Int>>()

        open class OfStateFlow : Returns<StateFlow<Int>>()

        open class OfPublisher : Returns<Publisher<Int>>()

        open class OfFlowable : Returns<Flowable<Int>>()

        open class OfCompletable : Returns<Completable>()

        open class OfSubject : Returns<PublishSubject<Int>>()

        open class OfUni : Returns<Uni<Int>>()

        open class OfMulti : Returns<Multi<Int>>()

        open class OfDeferredResult : Returns<DeferredResult<Int>>()

        open class OfWebAsyncTask : Returns<WebAsyncTask<Int>>()

        open class OfEmitter : Returns<SseEmitter>()

        open class OfStreamedResponse : Returns<ResponseEntity<StreamingResponseBody>>()

        open class OfResponseWithMono : Returns<ResponseEntity<Mono<Int>>>()

        open class MonoOfResponseWithFlux {
            @Locked("x")
            open fun run(): Mono<ResponseEntity<Flux<Int>>> = Mono.empty()
        }

        open class SuspendingFlow {
            @Locked("x")
            open suspend fun run(): Flow<Int> = flowOf()
        }

        open class SuspendingResponseWithFlow {
            @Locked("x")
            open suspend fun run(): ResponseEntity<Flow<Int>>? = null
        }
    }

    private fun refused() = Refused::class.java.declaredClasses.sortedBy { it.name }

    @Test
    fun `a result whose work runs later fails startup`() {
        assertThat(refused()).hasSize(19).allSatisfy { bean ->
            assertThat(failureOf<LockedDeclarationException> { startAndClose(bean) })
                .hasMessageStartingWith(bean.simpleName + ".run(")
                .hasMessageContaining("would run after the lock is released")
        }
    }

    open class Fenced {
        @Locked(name = "x", fenced = true)
        open suspend fun run() {}
    }

    open class SkippedValue {
        @Locked(name = "x", ifBusy = Locked.IfBusy.SKIP)
        open suspend fun run(): String = ""
    }

    open class BlockingFallback {
        @Locked(name = "x", fallback = "busy")
        open suspend fun run() {}

        fun busy() {}
    }

    @ParameterizedTest
    @CsvSource(
        "Fenced, cannot be fenced: the work",
        "SkippedValue, make the result nullable",
        "BlockingFallback, there is no fallback",
    )
    fun `an invalid suspend function fails startup`(bean: String, message: String) {
        val type = Class.forName("${javaClass.name}$$bean")
        assertThat(failureOf<LockedDeclarationException> { startAndClose(type) })
            .hasMessageContaining(message)
    }

    open class Responds : Returns<ResponseEntity<List<Int>>>()

    @Test
    fun `valid declarations start without a warning`() {
        assertThat(warningsDuring { startAndClose(Service::class.java) }).isEmpty()
        assertThat(warningsDuring { startAndClose(Responds::class.java) }).isEmpty()
    }

    open class Suspends {
        @Locked("x")
        open suspend fun run() {}
    }

    /** Runs in a class loader that lacks a library, like [Streaming]. */
    class Suspending : Supplier<String> {
        override fun get(): String = runCatching { startAndClose(Suspends::class.java) }.toString()
    }

    open class Streams {
        @Locked("x")
        open fun run(): Flow<String> = flowOf("streamed")
    }

    class Streaming : Supplier<String> {
        override fun get(): String = LockClient.connect("memory:").use { client ->
            runCatching {
                start(client, Streams::class.java).use {
                    runBlocking { it.getBean(Streams::class.java).run().single() }
                }
            }.toString()
        }
    }

    @ParameterizedTest
    @CsvSource(
        "Suspending, /kotlinx-coroutines-react, kotlinx:kotlinx-coroutines-reactor",
        "Suspending, /kotlin-reflect-, add org.jetbrains.kotlin:kotlin-reflect",
        "Suspending, holdfast-kotlin/target/classes, add dev.holdfast:holdfast-kotlin",
        "Streaming, holdfast-kotlin/target/classes, add dev.holdfast:holdfast-kotlin",
        "Streaming, /kotlin-reflect-|/kotlinx-coroutines-react|/reactor-core-, Success(streamed)",
    )
    fun `a missing library is named if it is needed`(bean: String, hidden: String, result: String) {
        val classPath = System.getProperty("java.class.path").split(File.pathSeparator)
            .filterNot { Regex(hidden).containsMatchIn(it) }
            .map { File(it).toURI().toURL() }
        val thread = Thread.currentThread()
        val original = thread.contextClassLoader
        URLClassLoader(classPath.toTypedArray(), ClassLoader.getPlatformClassLoader()).use {
            thread.contextClassLoader = it
            try {
                val app = it.loadClass("${javaClass.name}$$bean").getConstructor().newInstance()
                assertThat((app as Supplier<*>).get() as String).contains(result)
            } finally {
                thread.contextClassLoader = original
            }
        }
    }
}
