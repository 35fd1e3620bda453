package dev.holdfast.spring.starter.fenced;

import dev.holdfast.spring.FencedRollbackException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The child process of {@link PausedHolderTest}. For each application it starts one fenced call per
 * {@link PausePoint}, on a thread named after that point. Each call blocks at its point until
 * standard input is closed.
 */
public final class PausedHolder {

  enum PausePoint {
    BEFORE_TRANSACTION,
    BEFORE_WRITE,
    BEFORE_COMMIT,
    AFTER_LEASE_CHECK
  }

  private static final CompletableFuture<Boolean> RESUMED = new CompletableFuture<>();

  private static final ThreadLocal<Boolean> WORK_DONE = ThreadLocal.withInitial(() -> false);

  private PausedHolder() {}

  /**
   * Arguments, repeated for each application: a store address, a JDBC URL and the kind of data
   * access.
   */
  public static void main(String[] arguments) throws IOException {
    List<Bank> banks = new ArrayList<>();
    for (int i = 0; i < arguments.length; i += 3) {
      Bank bank =
          new Bank.Setup(arguments[i + 1], Bank.Access.valueOf(arguments[i + 2]))
              .store(arguments[i])
              .with("logging.level.root=off")
              .start();
      bank.spy.listener =
          (step, connection) -> {
            if (step.equals("commit") && WORK_DONE.get()) {
              pauseAt(PausePoint.AFTER_LEASE_CHECK);
            }
          };
      // Load classes now, so that class loading does not delay lease renewals later.
      bank.openAccount("warm-up");
      bank.transaction(() -> bank.deposit("warm-up", 1));
      banks.add(bank);
    }
    for (Bank bank : banks) {
      for (PausePoint point : PausePoint.values()) {
        String id = banks.indexOf(bank) + ":" + point;
        new Thread(() -> System.out.println("ended " + id + " " + call(bank, id)), id).start();
      }
    }
    System.in.readAllBytes();
    RESUMED.complete(true);
  }

  private static String call(Bank bank, String id) {
    try {
      bank.calls.programmatic(
          id,
          () -> {
            pauseAt(PausePoint.BEFORE_TRANSACTION);
            bank.calls.transactional(
                id,
                () -> {
                  bank.deposit(id, 1, () -> pauseAt(PausePoint.BEFORE_WRITE));
                  WORK_DONE.set(true);
                  Bank.beforeCommit(bank::flush);
                  Bank.beforeCommit(() -> pauseAt(PausePoint.BEFORE_COMMIT));
                });
          });
      return "committed";
    } catch (RuntimeException failure) {
      return failure instanceof FencedRollbackException ? "rolled back" : failure.toString();
    }
  }

  private static void pauseAt(PausePoint point) {
    if (Thread.currentThread().getName().endsWith(point.name())) {
      System.out.println("reached " + point);
      RESUMED.join();
    }
  }
}
