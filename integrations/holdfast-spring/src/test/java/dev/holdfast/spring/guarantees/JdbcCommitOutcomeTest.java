package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockLostException;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionTemplate;

class JdbcCommitOutcomeTest extends CommitOutcomeContract {

  @Test
  void managerThatIsNotABean_stillChecksItsLocks() {
    var withoutBean = new TransactionTemplate(new JdbcTransactionManager(jdbc.getDataSource()));
    Runnable work = steps(keep("getLock"), this::deposit, lose);

    assertThatThrownBy(() -> withoutBean.executeWithoutResult(status -> work.run()))
        .isInstanceOf(LockLostException.class);

    assertThat(committed()).isZero();
  }

  @Test
  void releasedSavepoint_isNoCommit() {
    Runnable nested = () -> template(Propagation.NESTED).executeWithoutResult(it -> deposit());

    assertThatThrownBy(transaction(keep("getLock"), nested, lose)::run)
        .isInstanceOf(LockLostException.class)
        .hasMessageNotContaining("committed");

    assertThat(committed()).isZero();
  }
}
