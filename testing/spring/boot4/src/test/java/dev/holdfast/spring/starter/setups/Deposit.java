package dev.holdfast.spring.starter.setups;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.LockedDeclarationException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * One fenced call, on a thread of its own.
 *
 * @param ended completes with the call's exception, or with null if it returned
 */
record Deposit(long amount, CompletableFuture<Throwable> ended) {

  /** One of the methods of {@link Accounts}. */
  interface Style {
    void deposit(Accounts accounts, long id, long amount, Runnable afterRead);
  }

  static Deposit start(Instance instance, Style style, long id, long amount, Runnable afterRead) {
    Runnable call =
        () -> {
          try {
            style.deposit(instance.accounts, id, amount, afterRead);
          } finally {
            assertThat(TransactionSynchronizationManager.getResourceMap()).isEmpty();
          }
        };
    return new Deposit(
        amount,
        CompletableFuture.runAsync(call, task -> new Thread(task, "deposit-" + amount).start())
            .handle((result, failure) -> failure == null ? null : failure.getCause()));
  }

  Deposit awaitEnd() {
    assertThat(ended).as("the deposit of %d", amount).succeedsWithin(Deployment.TIMEOUT);
    return this;
  }

  /** Waits for the call, and returns its exception or null. */
  Throwable failure() {
    return awaitEnd().ended.join();
  }

  static boolean isRefusal(Throwable failure) {
    return Stream.iterate(failure, cause -> cause != null, Throwable::getCause)
        .anyMatch(LockedDeclarationException.class::isInstance);
  }

  @Override
  public String toString() {
    return amount + (failure() == null ? " returned" : " threw " + failure());
  }
}
