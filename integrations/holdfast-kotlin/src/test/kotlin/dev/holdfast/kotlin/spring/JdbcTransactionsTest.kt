package dev.holdfast.kotlin.spring

import dev.holdfast.LockClient
import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.kotlin.failureOf
import dev.holdfast.spring.FencingSettings
import dev.holdfast.spring.Locked
import dev.holdfast.spring.LockedDeclarationException
import dev.holdfast.testing.server.DatabaseProgram
import dev.holdfast.testing.server.DatabaseServer
import kotlinx.coroutines.runBlocking
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Assumptions.assumeTrue
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.springframework.beans.factory.annotation.Autowired
import org.springframework.context.ApplicationContext
import org.springframework.context.annotation.Bean
import org.springframework.context.annotation.Lazy
import org.springframework.jdbc.core.JdbcTemplate
import org.springframework.jdbc.datasource.DriverManagerDataSource
import org.springframework.jdbc.support.JdbcTransactionManager
import org.springframework.transaction.annotation.Transactional
import org.springframework.transaction.support.TransactionSynchronizationManager
import javax.sql.DataSource
import kotlin.concurrent.thread

/** Kotlin functions with JDBC transactions on MariaDB, in strict mode. */
@Tag("slow")
class JdbcTransactionsTest : RedisFixture() {
    class Database {
        @Bean
        fun server(): DatabaseServer = DatabaseServer.start(DatabaseProgram.MARIADB)

        @Bean
        fun source(server: DatabaseServer): DataSource = DriverManagerDataSource(server.jdbcUrl())

        @Bean
        fun transactionManager(source: DataSource) = JdbcTransactionManager(source)

        @Bean
        fun jdbc(source: DataSource) = JdbcTemplate(source)

        @Bean
        fun fencing() = FencingSettings(FencingSettings.InitializeSchema.ALWAYS)
    }

    open class Stock(private val jdbc: JdbcTemplate) {
        @Lazy
        @Autowired
        private lateinit var self: Stock

        open fun buyOne(id: Long) = buy(id)

        open fun buyThroughProxy(id: Long) = self.buy(id)

        @Locked(name = "item:#{#id}", fenced = true)
        @Transactional
        open fun buy(id: Long, count: Int = 1) {
            jdbc.update("UPDATE item SET sold = ?", sold() + count)
        }

        open fun sold() = jdbc.queryForList("SELECT sold FROM item", Int::class.java).sum()
    }

    /** Returns the warnings of an application with one item. */
    private fun warningsOf(
        vararg beans: Class<*>,
        exempt: String = "",
        body: ApplicationContext.() -> Unit,
    ) = warningsDuring {
        startStrict(client, Database::class.java, *beans, exempt = exempt).use {
            it.getBean(JdbcTemplate::class.java)
                .batchUpdate("CREATE TABLE item (sold INT)", "INSERT INTO item VALUES (0)")
            it.body()
        }
    }

    /** Leaves the lock and the transaction to another bean, as the warning advises. */
    class Forwards(private val stock: Stock) : BridgesTest.Handler<OrderId, Unit> {
        override fun handle(id: OrderId) = stock.buy(id.text.toLong())
    }

    @Test
    fun `only the call on this is reported, and the others count every sale`() {
        val warnings = warningsOf(Stock::class.java, Forwards::class.java) {
            val stock = getBean(Stock::class.java)
            val handler: BridgesTest.Handler<OrderId, Unit> = getBean(Forwards::class.java)
            List(8) { index ->
                thread {
                    repeat(25) {
                        if (index < 4) handler.handle(OrderId("1")) else stock.buyThroughProxy(1)
                    }
                }
            }.forEach { it.join() }
            assertThat(stock.sold()).isEqualTo(200)
        }
        assertThat(warnings).singleElement().asString().contains("buyOne calls buy on this")
    }

    open class Sells(private val jdbc: JdbcTemplate) : BridgesTest.Handler<BridgesTest.Id, Unit> {
        @Locked(name = "item:#{#id}", fenced = true)
        @Transactional
        override fun handle(id: BridgesTest.Id) {
            check(TransactionSynchronizationManager.isActualTransactionActive())
            jdbc.update("UPDATE item SET sold = ?", sold() + 1)
        }

        open fun sold() = jdbc.queryForList("SELECT sold FROM item", Int::class.java).sum()
    }

    @Test
    fun `calls of a fenced override and of its bridge count every sale`() {
        assumeTrue(bridgesHaveAnnotations, "needs Kotlin 2.4")
        val warnings = warningsOf(Sells::class.java) {
            val direct = getBean(Sells::class.java)
            val id = BridgesTest.Id(1)
            List(4) { index ->
                thread {
                    repeat(25) { if (index < 2) direct.handle(id) else dispatch(direct, id) }
                }
            }.forEach { it.join() }
            assertThat(direct.sold()).isEqualTo(100)
        }
        assertThat(warnings).isEmpty()
    }

    private fun <T> dispatch(handler: BridgesTest.Handler<T, Unit>, id: T) = handler.handle(id)

    open class Checkout(private val locks: LockClient) {
        @Transactional
        open fun inTransaction(work: suspend () -> Unit) = runBlocking { work() }

        open fun refreshToken() = runBlocking { locks.lock("token").acquire().close() }
    }

    @Test
    fun `a suspend function warns inside a JDBC transaction, but not around it`() {
        warningsOf(Checkout::class.java, Service::class.java) {
            val checkout = getBean(Checkout::class.java)
            val locked = getBean(Service::class.java)
            val around = warningsDuring {
                runBlocking { locked.call("item") { checkout.inTransaction {} } }
            }
            val inside = warningsDuring { checkout.inTransaction { locked.call("item") {} } }
            assertThat(around).isEmpty()
            assertThat(inside).singleElement().asString().contains("with an open transaction")
        }
    }

    @Test
    fun `the exemption of a function covers a release in its lambda`() {
        val warnings = warningsOf(Checkout::class.java, exempt = "Checkout.refreshToken") {
            val checkout = getBean(Checkout::class.java)
            checkout.inTransaction { checkout.refreshToken() }
            val failure = failureOf<LockedDeclarationException> {
                checkout.inTransaction { client.lock("item").acquire().close() }
            }
            assertThat(failure).hasMessageContaining("releases a lock before")
        }
        assertThat(warnings).singleElement().asString().doesNotContain("refreshToken")
    }
}
