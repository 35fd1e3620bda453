package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import java.sql.Connection;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.hibernate.Session;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.OptimisticLockingFailureException;
import org.springframework.transaction.interceptor.TransactionAspectSupport;

/** Tests detached entities as arguments of a locked method. */
@Tag("slow")
class EntityArgumentTest extends ShopFixture {

  private void depositAndFail(Wallet wallet) {
    Consumer<Wallet> failing =
        it -> {
          it.balance += 100;
          throw new IllegalStateException("rolled back");
        };
    assertThatThrownBy(() -> service.lockedWith(wallet, failing)).hasMessage("rolled back");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retryAfterARollback_appliesItsChangeOnce_toTheCurrentRow(boolean callsMerge) {
    Wallet wallet = wallet();
    depositAndFail(wallet);
    depositAndFail(wallet);
    shop.execute("UPDATE wallet SET balance = 17");
    service.lockedWith(
        wallet,
        it -> {
          it.balance += 100;
          if (callsMerge) {
            entities.merge(it);
          }
        });
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(117);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void retry_isRefusedIfItWouldDropTheCallersChange(boolean changedBeforeTheFailure) {
    Wallet wallet = wallet();
    if (changedBeforeTheFailure) {
      wallet.name = "mine";
    }
    depositAndFail(wallet);
    wallet.name = "mine";
    assertThatThrownBy(() -> service.lockedWith(wallet, entities::merge))
        .isInstanceOf(OptimisticLockingFailureException.class)
        .hasMessageContaining("detached by a rollback");
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(10);
  }

  @Test
  void retryAfterARollbackWithoutAnException_appliesItsChangeOnce() {
    Wallet wallet = wallet();
    service.lockedWith(
        wallet,
        it -> {
          it.balance += 100;
          TransactionAspectSupport.currentTransactionStatus().setRollbackOnly();
        });
    service.lockedWith(wallet, it -> it.balance += 100);
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(110);
  }

  @Test
  void retryAfterASwallowedCommitFailure_appliesItsChangeOnce() {
    Wallet wallet = wallet();
    Consumer<Wallet> failsToCommit =
        it -> {
          it.balance += 100;
          entities.flush();
          entities.unwrap(Session.class).doWork(Connection::close);
        };
    service.programmaticWith(
        wallet,
        it -> assertThatThrownBy(() -> service.locked(() -> failsToCommit.accept(it))).isNotNull());
    service.lockedWith(wallet, it -> it.balance += 100);
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(110);
  }

  @Test
  void argumentThatACommittedCallDeleted_isPassedOnAsItIs() {
    Wallet wallet = wallet();
    service.lockedWith(wallet, entities::remove);
    service.lockedWith(wallet, it -> assertThat(it).isSameAs(wallet));
  }

  @Test
  void argumentThatACommittedCallDetached_canBeChangedAndSaved() {
    Wallet wallet = wallet();
    service.lockedWith(wallet, it -> entities.clear());
    wallet.name = "mine";
    service.lockedWith(wallet, entities::merge);
    assertThat(shop.queryColumn("SELECT name FROM wallet")).containsExactly("mine");
  }

  @Test
  void detachedArgument_logsOneWarning_managedArgumentLogsNone() {
    Wallet wallet = wallet();
    // Other tests pass detached arguments to the same method.
    Reporter.forgetAll();
    List<String> warnings = new ArrayList<>();
    Logger logger = Logger.getLogger("dev.holdfast.spring.report.Reporter");
    // An earlier Boot application in this JVM may have turned the root logger off.
    logger.setLevel(Level.WARNING);
    logger.setFilter(entry -> warnings.add(entry.getMessage()));
    try {
      service.lockedWith(wallet, it -> {});
      assertThat(warnings).isEmpty();
      shop.closeView();
      service.lockedWith(wallet, it -> {});
      service.lockedWith(wallet, it -> {});
      assertThat(warnings).singleElement().asString().contains("Pass its id");
    } finally {
      logger.setFilter(null);
      logger.setLevel(null);
    }
  }
}
