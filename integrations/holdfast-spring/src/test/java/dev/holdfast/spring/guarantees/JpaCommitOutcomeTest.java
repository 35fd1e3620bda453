package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockLostException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

class JpaCommitOutcomeTest extends CommitOutcomeContract {

  @Override
  Setup setup() {
    return Setup.JPA;
  }

  private Runnable depositAndOnFlush(Runnable action) {
    return steps(this::deposit, () -> account().onFlush = action);
  }

  @Test
  void lossDuringTheFlush_rollsBack_andIsNotWrapped() {
    List<Throwable> rollbacks = new ArrayList<>();
    var later =
        new TransactionExecutionListener() {
          @Override
          public void afterRollback(TransactionExecution transaction, Throwable failure) {
            rollbacks.add(failure);
          }
        };
    ((ConfigurableTransactionManager) manager).addListener(later);

    assertThatThrownBy(transaction(keep("getLock"), depositAndOnFlush(lose))::run)
        .isInstanceOf(LockLostException.class)
        .hasMessageContaining("rolled back");

    assertThat(committed()).isZero();
    assertThat(rollbacks).singleElement().isNull();
  }

  @Test
  void checkOfOneTransaction_doesNotRunInTheNextOfItsPersistenceContext() {
    Runnable locked = transaction(keep("getLock"), this::deposit);

    inView(locked, transaction(this::deposit), locked);

    assertThat(committed()).isEqualTo(3);
  }

  @Test
  void failedFlush_throwsWhatItDoesWithoutALock() {
    Runnable failing = depositAndOnFlush(LockFixture::failWork);
    Throwable withoutLock = catchThrowable(transaction(failing)::run);

    assertThatThrownBy(transaction(keep("getLock"), failing)::run)
        .isExactlyInstanceOf(withoutLock.getClass())
        .hasMessage(withoutLock.getMessage());
  }
}
