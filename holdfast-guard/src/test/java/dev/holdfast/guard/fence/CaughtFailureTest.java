package dev.holdfast.guard.fence;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.fence.call.FencedTransaction;
import java.sql.Connection;
import java.sql.SQLException;
import org.junit.jupiter.api.Test;

/** Work that continues after a failure is still fenced. */
class CaughtFailureTest extends FenceFixture {
  @Test
  void writeThatAMethodRepeatsAfterAFailedCheck_isChecked() throws Exception {
    start(Setup.H2);
    pool.breakpoint =
        step -> {
          if (step.contains("holdfast_guard")) {
            throw new SQLException("Injected", "58030");
          }
        };

    assertRolledBack(() ->
        method(it -> {
          assertThatThrownBy(() -> deposit(it)).hasMessage("Injected");
          pool.breakpoint = CarelessPool.Breakpoint.NONE;
          ledger.supersede(lease);
          FencedTransaction.quietly(() -> deposit(it));
          deposit(it);
        }));
  }

  @Test
  void writeThatAFailedProcedureLeavesAfterItsCommit_isChecked() throws Exception {
    start(Setup.MARIADB);
    ledger.admin.execute(
        "CREATE PROCEDURE failing() BEGIN COMMIT; %s; SIGNAL SQLSTATE '45000'; END"
            .formatted(Ledger.DEPOSIT));

    assertThatThrownBy(() ->
            plain(it -> {
              assertThatThrownBy(() -> execute(it, "CALL failing()"))
                  .isInstanceOf(SQLException.class);
              ledger.supersede(lease);
            }))
        .hasRootCauseInstanceOf(StaleTokenException.class);
    assertThat(finalBalance()).isZero();
  }

  @Test
  void callersTransaction_staysFenced_afterASchemaSwitchHasRolledItBack() throws Exception {
    start(Setup.H2);
    try (Connection callers = borrow(pool)) {
      callers.setAutoCommit(false);
      call().join(callers, () -> deposit(callers));
      ledger.supersede(lease);
      callers.setSchema(callers.getSchema());
      FencedTransaction.quietly(() -> deposit(callers));

      assertRolledBack(callers::commit);
    }
  }
}
