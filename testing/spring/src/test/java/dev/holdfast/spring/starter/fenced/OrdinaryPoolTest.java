package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.simple.SimpleJdbcInsert;
import org.springframework.transaction.annotation.Propagation;

/** A transaction that is open on an ordinary pool is not mistaken for a wrapper's. */
@Tag("slow")
class OrdinaryPoolTest {

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void poolThatDoesNotRollBackOnReturn_keepsNoRowLockOrFailedWrite(Database database) {
    var tomcat = new org.apache.tomcat.jdbc.pool.DataSource();
    tomcat.setUrl(database.create());
    tomcat.setDefaultAutoCommit(false);
    tomcat.setInitialSize(1);
    try (Bank bank = new Bank.Setup(tomcat.getUrl(), Access.JDBC).wrapped(_ -> tomcat).start()) {
      String id = bank.openAccount();
      assertThat(bank.balance(id)).isZero();
      bank.externalJdbc.update("UPDATE account SET balance = 1");
      bank.calls.programmatic(id, () -> assertThat(bank.balance(id)).isOne());
      bank.lockFencingRows(id, "FOR UPDATE NOWAIT");
      assertThatThrownBy(() ->
              bank.calls.programmatic(
                  id,
                  () -> {
                    bank.add(id, 100);
                    throw new IllegalArgumentException();
                  }))
          .isInstanceOf(IllegalArgumentException.class);
      bank.lockFencingRows(id, "FOR UPDATE NOWAIT");
      bank.transaction(() -> bank.add(id, 1));
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    } finally {
      tomcat.close();
    }
  }

  @Test
  void metadataQuery_belongsToTheCallsTransaction() {
    try (Bank bank = new Bank.Setup(Database.MYSQL.create(), Access.JDBC).start()) {
      String audit = bank.openAccount();
      String catalog = bank.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
      bank.calls.transactional(
          "a",
          () -> {
            new SimpleJdbcInsert(bank.jdbc)
                .withCatalogName(catalog)
                .withTableName("account")
                .execute(Map.of("id", "a", "balance", 1));
            bank.transaction(Propagation.REQUIRES_NEW, false, () -> bank.add(audit, 1));
          });
      assertThat(bank.committedBalance("a") + bank.committedBalance(audit)).isEqualTo(2);
    }
  }
}
