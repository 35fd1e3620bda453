package dev.holdfast.kotlin.spring

import dev.holdfast.kotlin.RedisFixture
import dev.holdfast.spring.FencingSettings
import dev.holdfast.spring.Locked
import dev.holdfast.testing.server.DatabaseProgram
import dev.holdfast.testing.server.DatabaseServer
import org.assertj.core.api.Assertions.assertThat
import org.junit.jupiter.api.Tag
import org.junit.jupiter.api.Test
import org.springframework.beans.factory.annotation.Autowired
import org.springframework.context.annotation.Bean
import org.springframework.context.annotation.Lazy
import org.springframework.jdbc.core.JdbcTemplate
import org.springframework.jdbc.datasource.DriverManagerDataSource
import org.springframework.jdbc.support.JdbcTransactionManager
import org.springframework.transaction.annotation.Transactional
import javax.sql.DataSource
import kotlin.concurrent.thread

/** Calls a fenced function with a default argument, and counts the sales in MariaDB. */
@Tag("slow")
class FencedSalesTest : RedisFixture() {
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

    @Test
    fun `only the call on this is reported, and the others count every sale`() {
        val warnings = warningsDuring {
            startStrict(client, Database::class.java, Stock::class.java).use { context ->
                context.getBean(JdbcTemplate::class.java)
                    .batchUpdate("CREATE TABLE item (sold INT)", "INSERT INTO item VALUES (0)")
                val stock = context.getBean(Stock::class.java)
                List(8) { index ->
                    thread {
                        repeat(25) { if (index < 4) stock.buy(1) else stock.buyThroughProxy(1) }
                    }
                }.forEach { it.join() }
                assertThat(stock.sold()).isEqualTo(200)
            }
        }
        assertThat(warnings).singleElement().asString().contains("buyOne calls buy on this")
    }
}
