package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Without a proxy, strict mode refuses a transaction whose snapshot is older than its lock. */
class StaleSnapshotTest extends DatabaseFixture {

  static class Service {
    @Locked(name = "a", waitFor = "0s", release = Locked.Release.AFTER_TRANSACTION)
    public void kept() {}
  }

  @BeforeAll
  void startApplication() {
    context
        .getEnvironment()
        .getPropertySources()
        .addFirst(new MapPropertySource("strict", Map.of("holdfast.spring.strict", "true")));
    start(Setup.JPA_WITHOUT_BEAN, Service.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"annotation", "acquire"})
  void lockAfterTheFirstStatement_rollsBack_andIsReleased(String kind) {
    assertRefused(() -> keepLock(kind));
  }

  // Here the acquisition itself throws, because it is too late to register for the commit.
  @ParameterizedTest
  @ValueSource(strings = {"annotation", "acquire"})
  void lockInACallbackBeforeTheCommit_rollsBack_andIsReleased(String kind) {
    TransactionSynchronization callback =
        new TransactionSynchronization() {
          @Override
          public void beforeCommit(boolean readOnly) {
            keepLock(kind);
          }
        };

    assertRefused(() -> TransactionSynchronizationManager.registerSynchronization(callback));
  }

  private void keepLock(String kind) {
    try {
      switch (kind) {
        case "annotation" -> context.getBean(Service.class).kept();
        default -> Locks.acquireForTransaction(client, "a", Duration.ZERO);
      }
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  private void assertRefused(Runnable locking) {
    TransactionTemplate repeatableRead = template(Propagation.REQUIRED);
    repeatableRead.setIsolationLevel(TransactionDefinition.ISOLATION_REPEATABLE_READ);
    Runnable work = steps(this::deposit, locking);

    assertThatThrownBy(() -> repeatableRead.executeWithoutResult(status -> work.run()))
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("acquires a lock inside");

    assertThat(committed()).isZero();
    assertThat(isLocked("a")).isFalse();
  }
}
