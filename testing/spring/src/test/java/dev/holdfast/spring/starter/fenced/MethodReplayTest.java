package dev.holdfast.spring.starter.fenced;

import static dev.holdfast.guard.testing.Work.on;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.ReplayFixture;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import java.sql.Statement;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Fenced calls of an application whose MariaDB driver repeats a lost session's transaction. */
@Tag("slow")
class MethodReplayTest extends ReplayFixture {

  @ParameterizedTest
  @CsvSource({
    "MEMORY, ANNOTATION",
    "SQL, ANNOTATION",
    "MEMORY, TEMPLATE_AROUND_BEAN",
    "SQL, TEMPLATE_AROUND_BEAN",
    "MEMORY, TEMPLATE_IN_TRANSACTION",
    "SQL, TEMPLATE_IN_TRANSACTION"
  })
  void fencedCall_survivesAReplayBeforeItsCheck_butNotAfterIt(Store store, Front front)
      throws Exception {
    createAccount(Database.MARIADB);
    try (Bank bank =
        new Bank.Setup(failoverUrl() + "&transactionReplay=true", Access.JDBC)
            .store(store)
            .store(store == Store.SQL ? url : "memory:")
            .start()) {
      Service service = front.service(bank);
      LockClient locks = bank.context.getBean(LockClient.class);
      FencedDatabase database = FencedDatabase.of(bank.pool);
      AtomicBoolean armed = new AtomicBoolean(true);
      bank.spy.listener =
          (step, driver) -> {
            if (step.startsWith("SELECT balance") && armed.getAndSet(false)) {
              endSession(driver);
            }
          };
      service.required(
          "a",
          () -> {
            bank.add("a", 1);
            bank.deposit("a", 1);
          });
      assertThat(armed).isFalse();
      assertThat(balance()).isEqualTo(2);

      // Like a wrapper that runs a statement of its own before it commits.
      bank.spy.listener =
          (step, driver) -> {
            if (step.equals("commit")) {
              endSession(driver);
              external.update(ADD);
              try (Statement statement = driver.createStatement()) {
                statement.execute("DO 1");
              }
            }
          };
      assertThatThrownBy(() -> service.required("a", () -> bank.jdbc.update(WRITE)))
          .hasStackTraceContaining("cannot be replayed");
      assertThat(balance()).isEqualTo(102);
      assertThatThrownBy(() -> database.run(locks.lock("a"), it -> on(it).update(WRITE)))
          .hasStackTraceContaining("cannot be replayed");
      assertThat(balance()).isEqualTo(202);
      bank.assertNothingLeaks();
    }
  }
}
