package dev.holdfast.kotlin.spring

import dev.holdfast.LockNotAcquiredException
import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.kotlin.failureOf
import dev.holdfast.kotlin.withLock
import dev.holdfast.spring.Locked
import dev.holdfast.spring.Locked.Release
import dev.holdfast.spring.ReleaseSettings
import dev.holdfast.testing.server.DatabaseProgram
import dev.holdfast.testing.server.DatabaseServer
import io.r2dbc.pool.ConnectionPool
import io.r2dbc.pool.ConnectionPoolConfiguration
import io.r2dbc.spi.Connection
import io.r2dbc.spi.ConnectionFactories
import io.r2dbc.spi.ConnectionFactory
import io.r2dbc.spi.TransactionDefinition
import io.r2dbc.spi.ValidationDepth
import kotlinx.coroutines.CompletableDeferred
import kotlinx.coroutines.CoroutineScope
import kotlinx.coroutines.awaitCancellation
import kotlinx.coroutines.cancelAndJoin
import kotlinx.coroutines.flow.Flow
import kotlinx.coroutines.flow.collect
import kotlinx.coroutines.flow.flow
import kotlinx.coroutines.launch
import kotlinx.coroutines.reactive.awaitFirstOrNull
import kotlinx.coroutines.reactive.awaitSingle
import kotlinx.coroutines.reactor.awaitSingle
import kotlinx.coroutines.reactor.awaitSingleOrNull
import kotlinx.coroutines.reactor.mono
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.AfterAll
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.junit.jupiter.params.ParameterizedTest
import org.junit.jupiter.params.provider.ValueSource
import org.reactivestreams.Publisher
import org.springframework.context.annotation.AnnotationConfigApplicationContext
import org.springframework.r2dbc.connection.R2dbcTransactionManager
import org.springframework.r2dbc.core.DatabaseClient
import org.springframework.transaction.reactive.TransactionalOperator
import org.springframework.transaction.reactive.executeAndAwait
import org.springframework.transaction.support.DefaultTransactionDefinition
import reactor.core.publisher.Flux
import reactor.core.publisher.Mono
import java.sql.DriverManager
import java.time.Duration
import java.util.concurrent.atomic.AtomicInteger
import java.util.function.Supplier
import kotlin.time.Duration.Companion.milliseconds

class CancelledWritesTest :
    CancelledWritesContract(
        DatabaseProgram.POSTGRESQL,
        "r2dbc:postgresql://holdfast@127.0.0.1:%d/postgres",
        "pg_stat_activity where wait_event_type = 'Lock'",
    ) {
    /** Runs on one database only, since each method is reported once per JVM. */
    @Test
    fun `a method inside the caller's transaction is reported once`() = test {
        val nothing = Mono.empty<Unit>()
        val calls = mono {
            work.call(name, nothing)
            work.stream(name, nothing).collect()
            work.mono(name, nothing).awaitSingleOrNull()
            work.flux(name, nothing).awaitFirstOrNull()
        }
        val transaction = TransactionalOperator.create(R2dbcTransactionManager(factory))
        val warnings = warningsDuring { repeat(2) { transaction.transactional(calls).block() } }
        assertThat(warnings.map { it.substringBefore('(') })
            .containsExactly("Work.call", "Work.stream", "Work.mono", "Work.flux")
    }
}

@Tag("slow")
class CancelledWritesOnMariadbTest :
    CancelledWritesContract(
        DatabaseProgram.MARIADB,
        "r2dbc:mariadb://root@127.0.0.1:%d/holdfast",
        "information_schema.processlist where state = 'Updating'",
    )

/** A cancelled R2DBC write still takes effect, so the next holder must not read before it has. */
abstract class CancelledWritesContract(
    program: DatabaseProgram,
    url: String,
    private val blockedStatements: String,
) : RedisFixture() {
    open class Work {
        @Locked("#{#id}")
        open suspend fun call(id: String, work: Mono<*>): Any? = work.awaitSingleOrNull()

        @Locked("#{#id}")
        open fun stream(id: String, work: Mono<*>): Flow<Any?> =
            flow { emit(work.awaitSingleOrNull()) }

        @Locked("#{#id}")
        open fun mono(id: String, work: Mono<*>): Mono<*> = work

        @Locked("#{#id}")
        open fun flux(id: String, work: Mono<*>): Flux<*> = work.flux()
    }

    private val server = DatabaseServer.start(program)
    private val driver = ConnectionFactories.get(url.format(server.port()))
    private val admin = DatabaseClient.create(driver)
    private val validations = AtomicInteger()
    private val pool = ConnectionPool(ConnectionPoolConfiguration.builder(Counting()).build())
    private val context = start(pool, ReleaseSettings.defaults())
    protected val work: Work = context.getBean(Work::class.java)
    protected val factory: ConnectionPool = context.getBean(ConnectionPool::class.java)
    private val database = DatabaseClient.create(factory)

    init {
        // MariaDB's JDBC driver creates the database.
        DriverManager.getConnection(server.jdbcUrl()).close()
        admin.sql("create table counter (id varchar(40) primary key, n int)").then().block()
    }

    @AfterAll
    fun closeDatabase() = server.use { context.close().also { pool.dispose() } }

    @ParameterizedTest
    @ValueSource(strings = ["withLock", "suspend", "flow", "mono", "flux", "nested", "literal"])
    fun `a cancelled caller resumes at once, and its write ends under the lock`(kind: String) =
        test {
            val update = increment(database, bind = kind != "literal")
            whileRowIsLocked {
                val caller = launch {
                    when (kind) {
                        "suspend" -> work.call(name, update)
                        "flow" -> work.stream(name, update).collect()
                        "mono" -> work.mono(name, update).awaitSingleOrNull()
                        "flux" -> work.flux(name, update).awaitFirstOrNull()
                        "nested" -> work.call(name, work.mono("$name:inner", update))
                        else -> client.withLock(name) { update.awaitSingleOrNull() }
                    }
                }
                awaitBlockedWrite()
                caller.cancelAndJoin()
                assertStaysHeld()
            }
            assertNextHolderAddsToTheWrite()
        }

    @Test
    fun `a write that the block itself abandons ends under the lock`() = test {
        val timeout = CompletableDeferred<Unit>()
        whileRowIsLocked {
            launch {
                client.withLock(name) {
                    val write = launch { increment(database).awaitSingleOrNull() }
                    timeout.await()
                    write.cancel()
                }
            }
            awaitBlockedWrite()
            timeout.complete(Unit)
            assertStaysHeld()
        }
        assertNextHolderAddsToTheWrite()
    }

    @Test
    fun `a write that the cancellation has not reached yet ends under the lock`() = test {
        val update = Flux.usingWhen(factory.create(), { setToOne(it).cache() }, Connection::close)
        whileRowIsLocked {
            val caller = work.mono(name, update.then()).subscribe()
            awaitBlockedWrite()
            caller.dispose()
            assertStaysHeld()
        }
        assertNextHolderAddsToTheWrite()
    }

    @Test
    fun `a write that is cancelled as it starts is not sent`() = test {
        insertRow()
        client.withLock(name) {
            val connection = factory.create().awaitSingle()
            setToOne(connection).doOnSubscribe { it.cancel() }.subscribe()
            connection.close().awaitFirstOrNull()
        }
        assertThat(read(admin).awaitSingle()).isZero()
    }

    @Test
    fun `a cancelled transaction rolls back before the release`() = test {
        val tracked = TransactionalOperator.create(R2dbcTransactionManager(factory))
        whileRowIsLocked {
            val caller = work.mono(name, tracked.transactional(increment(database))).subscribe()
            awaitBlockedWrite()
            caller.dispose()
            assertStaysHeld()
        }
        assertThat(other.withLock(name) { read(admin).awaitSingle() }).isZero()
    }

    @Test
    fun `a transaction that is cancelled as it begins does not stay open in the pool`() = test {
        insertRow()
        val begun = CompletableDeferred<Unit>()
        val noReply = Mono.fromRunnable<Void> { begun.complete(Unit) }.then(Mono.never<Void>())
        val one = ConnectionPoolConfiguration.builder(Counting(noReply)).initialSize(1).maxSize(1)
        start(ConnectionPool(one.build()), ReleaseSettings.defaults()).use {
            val single = it.getBean(ConnectionPool::class.java)
            val update = increment(DatabaseClient.create(single))
            val transaction = TransactionalOperator.create(R2dbcTransactionManager(single))
            val caller = work.mono(name, transaction.transactional(update)).subscribe()
            begun.await()
            caller.dispose()
            work.call(name, update)
            assertThat(read(admin).awaitSingle()).isOne()
        }
    }

    @Test
    fun `a block inside the caller's transaction is reported once`() = test {
        val transaction = TransactionalOperator.create(R2dbcTransactionManager(factory))
        val nothing = Mono.empty<Unit>()
        val definition = DefaultTransactionDefinition().also { it.setName(name) }
        val named = TransactionalOperator.create(R2dbcTransactionManager(factory), definition)
        val block = mono { client.withLock(name) {} }
        val warnings = warningsDuring {
            work.mono(name, transaction.transactional(nothing)).block()
            runBlocking {
                client.withLock(name) { transaction.executeAndAwait { client.withLock(name) {} } }
            }
            repeat(2) { named.transactional(block).block() }
        }
        assertThat(warnings).singleElement().asString().contains("withLock in $name")
    }

    @Test
    fun `the proxy joins a transaction of the original factory`() = test {
        insertRow()
        val transaction = TransactionalOperator.create(R2dbcTransactionManager(pool))
        val failing = increment(database).then(Mono.error<Unit>(ArithmeticException()))
        failureOf<ArithmeticException> { work.call(name, transaction.transactional(failing)) }
        assertThat(read(admin).awaitSingle()).isZero()
    }

    @Test
    fun `work that is not cancelled pays no further round trip`() = test {
        insertRow()
        val transaction = TransactionalOperator.create(R2dbcTransactionManager(factory))
        val before = validations.get()
        work.call(name, increment(database))
        work.mono(name, increment(database, bind = false)).awaitSingleOrNull()
        work.call(name, transaction.transactional(increment(database)))
        assertThat(holders()).isZero()
        assertThat(read(admin).awaitSingle()).isEqualTo(3)
        assertThat(validations).hasValue(before)
    }

    @Test
    fun `a connection that is never closed does not keep the lock`() = test {
        val opened = CompletableDeferred<Connection>()
        val caller = launch {
            client.withLock(name) {
                opened.complete(factory.create().awaitSingle())
                awaitCancellation()
            }
        }
        val connection = opened.await()
        caller.cancelAndJoin()
        other.withLock(name) { connection.close().awaitFirstOrNull() }
        until { pool.metrics.get().acquiredSize() == 0 }
    }

    @Test
    fun `the wait for a write is limited`() = test {
        val settings = ReleaseSettings(Release.AFTER_METHOD, Duration.ofMillis(50))
        start(Counting(), settings).use { impatient ->
            val update = increment(DatabaseClient.create(impatient.getBean(Counting::class.java)))
            whileRowIsLocked {
                val caller = launch { client.withLock(name) { update.awaitSingleOrNull() } }
                awaitBlockedWrite()
                caller.cancelAndJoin()
                assertThat(other.withLock(name) { read(admin).awaitSingle() }).isZero()
            }
        }
    }

    @Test
    fun `a final class is reported, and a timeout of zero leaves beans as they are`() {
        val warnings = warningsDuring {
            start(driver, ReleaseSettings.defaults()).use {
                assertThat(it.getBean(ConnectionFactory::class.java)).isSameAs(driver)
            }
            val plain = Counting()
            start(plain, ReleaseSettings(Release.AFTER_METHOD, Duration.ZERO)).use {
                assertThat(it.getBean(ConnectionFactory::class.java)).isSameAs(plain)
            }
        }
        assertThat(warnings).singleElement().asString().contains("ConnectionPool")
    }

    private fun start(factory: ConnectionFactory, settings: ReleaseSettings) =
        AnnotationConfigApplicationContext().apply {
            beanFactory.registerSingleton("lockClient", client)
            beanFactory.registerSingleton("settings", settings)
            registerBean("factory", factory.javaClass, Supplier { factory })
            register(Application::class.java, Work::class.java)
            refresh()
        }

    private fun read(database: DatabaseClient): Mono<Int> =
        database.sql("select n from counter where id = '$name'")
            .map { row -> (row.get(0) as Number).toInt() }
            .one()

    /** Drivers send statements with parameters in another way than those without. */
    private fun increment(database: DatabaseClient, bind: Boolean = true): Mono<Void> =
        read(database).flatMap { n ->
            val update = "update counter set n = ${if (bind) ":n" else n + 1} where id = '$name'"
            database.sql(update).let { if (bind) it.bind("n", n + 1) else it }.then()
        }

    private fun setToOne(connection: Connection): Flux<Long> {
        val update = connection.createStatement("update counter set n = 1 where id = '$name'")
        return Flux.from(update.execute()).flatMap { it.rowsUpdated }
    }

    private suspend fun insertRow() =
        admin.sql("insert into counter values ('$name', 0)").then().awaitSingleOrNull()

    /** Keeps writes in flight, but not reads. */
    private suspend fun CoroutineScope.whileRowIsLocked(body: suspend CoroutineScope.() -> Unit) {
        insertRow()
        val connection = driver.create().awaitSingle()
        try {
            connection.beginTransaction().awaitFirstOrNull()
            val lock = "select n from counter where id = '$name' for update"
            Flux.from(connection.createStatement(lock).execute())
                .flatMap { it.map { _, _ -> 0 } }
                .then()
                .awaitSingleOrNull()
            body()
        } finally {
            connection.close().awaitFirstOrNull()
        }
    }

    private suspend fun awaitBlockedWrite() {
        val blocked = admin.sql("select count(*) from $blockedStatements")
            .map { row -> (row.get(0) as Number).toInt() }
            .one()
        blocked.filter { it > 0 }.repeatWhenEmpty { it }.awaitSingle()
    }

    private suspend fun assertStaysHeld() {
        failureOf<LockNotAcquiredException> { other.withLock(name, 300.milliseconds) {} }
    }

    private suspend fun assertNextHolderAddsToTheWrite() {
        other.withLock(name) { increment(admin).awaitSingleOrNull() }
        assertThat(read(admin).awaitSingle()).isEqualTo(2)
        until { pool.metrics.get().acquiredSize() == 0 }
    }

    /** Counts the validation queries, and can delay the reply to the beginning of a transaction. */
    open inner class Counting(private val afterBegin: Mono<Void> = Mono.empty()) :
        ConnectionFactory by driver {
        override fun create(): Publisher<Connection> = Mono.from(driver.create()).map { real ->
            object : Connection by real {
                override fun beginTransaction(definition: TransactionDefinition): Publisher<Void> =
                    Mono.from(real.beginTransaction(definition)).then(afterBegin)

                override fun validate(depth: ValidationDepth): Publisher<Boolean> {
                    if (depth == ValidationDepth.REMOTE) {
                        validations.incrementAndGet()
                    }
                    return real.validate(depth)
                }
            }
        }
    }
}
