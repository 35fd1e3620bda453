package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.starter.fenced.Bank.Access;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.CannotCreateTransactionException;

class CallersTransactionTest {

  /** One caller and a pool of one stand for ten waiters and a pool of ten. */
  @Test
  @Tag("slow")
  void requiresNew_failsWhereCallersHoldThePool_butJoiningSucceeds() {
    try (Bank bank =
        new Bank.Setup(Database.H2.create(), Access.JDBC)
            .with("spring.datasource.hikari.maximum-pool-size=1")
            .start()) {
      JoiningCalls calls = bank.context.getBean(JoiningCalls.class);
      String id = bank.openAccount();
      bank.transaction(
          () -> {
            bank.pool.getHikariConfigMXBean().setConnectionTimeout(250);
            assertThatThrownBy(() -> calls.requiresNew(id, () -> bank.deposit(id, 1)))
                .isInstanceOf(CannotCreateTransactionException.class);
            calls.fenced(id, () -> bank.deposit(id, 10));
          });
      assertThat(bank.committedBalance(id)).isEqualTo(10);
    }
  }

  @Test
  @Tag("slow")
  void jpaWithoutAProxy_isRefused() {
    try (Bank bank = new Bank.Setup(Database.H2.create(), Access.JPA).manuallyWired(true).start()) {
      JoiningCalls calls = bank.context.getBean(JoiningCalls.class);
      assertThatThrownBy(() -> bank.transaction(() -> calls.fenced("a", () -> {})))
          .hasMessageContaining("has no proxy");
    }
  }

  @Nested
  class PostgresqlJdbc extends CallersTransactionContract {
    PostgresqlJdbc() {
      super(Database.POSTGRESQL, Access.JDBC, Store.MEMORY);
    }
  }

  @Nested
  @Tag("slow")
  class PostgresqlJpaInSqlStore extends CallersTransactionContract {
    PostgresqlJpaInSqlStore() {
      super(Database.POSTGRESQL, Access.JPA, Store.SQL);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJpa extends CallersTransactionContract {
    MariadbJpa() {
      super(Database.MARIADB, Access.JPA, Store.MEMORY);
    }
  }

  @Nested
  @Tag("slow")
  class MariadbJdbcInSqlStore extends CallersTransactionContract {
    MariadbJdbcInSqlStore() {
      super(Database.MARIADB, Access.JDBC, Store.SQL);
    }
  }
}
