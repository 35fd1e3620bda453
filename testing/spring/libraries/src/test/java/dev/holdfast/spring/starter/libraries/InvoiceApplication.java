package dev.holdfast.spring.starter.libraries;

import java.time.LocalDate;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.scope.context.StepSynchronizationManager;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;

/** Runs the recipe's classes, and lets a test stop a launch before any of its commits. */
@Import({InvoiceLauncher.class, InvoiceJob.class})
class InvoiceApplication {

  private static final ThreadLocal<Runnable> BEFORE_COMMIT = new ThreadLocal<>();
  private static final ThreadLocal<Runnable> AFTER_BEGIN = ThreadLocal.withInitial(() -> () -> {});

  @Autowired InvoiceLauncher launcher;

  @Bean
  static TransactionExecutionListener breakpoint() {
    return new TransactionExecutionListener() {
      @Override
      public void afterBegin(TransactionExecution transaction, Throwable failure) {
        AFTER_BEGIN.get().run();
      }

      @Override
      public void beforeCommit(TransactionExecution transaction) {
        if (transaction.isNewTransaction()) {
          BEFORE_COMMIT.get().run();
        }
      }
    };
  }

  /** Launches the day of the system property {@code day}, and stays in its second chunk. */
  public static void main(String[] properties) {
    Runnable hang =
        () -> {
          System.out.println("in the second chunk");
          while (true) {
            LockSupport.park();
          }
        };
    Deployment.application(InvoiceApplication.class)
        .properties(properties)
        .run()
        .getBean(InvoiceApplication.class)
        .launch(LocalDate.parse(System.getProperty("day")), inSecondChunk(hang));
  }

  void launch(LocalDate day) {
    launch(day, () -> {});
  }

  void launch(LocalDate day, Runnable beforeCommit) {
    BEFORE_COMMIT.set(beforeCommit);
    try {
      launcher.launch(day);
    } catch (JobExecutionException refused) {
      throw new IllegalStateException(refused);
    } finally {
      BEFORE_COMMIT.remove();
    }
  }

  void launchAndRunAfterFirstChunk(LocalDate day, Runnable action) {
    AFTER_BEGIN.set(onceAfterItems(10, action));
    try {
      launch(day);
    } finally {
      AFTER_BEGIN.remove();
    }
  }

  /** Runs the action when that chunk is written, but not committed. */
  static Runnable inSecondChunk(Runnable action) {
    return onceAfterItems(20, action);
  }

  private static Runnable onceAfterItems(int written, Runnable action) {
    AtomicInteger calls = new AtomicInteger();
    return () -> {
      var step = StepSynchronizationManager.getContext();
      if (step != null
          && step.getStepExecution().getWriteCount() == written
          && calls.incrementAndGet() == 1) {
        action.run();
      }
    };
  }
}
