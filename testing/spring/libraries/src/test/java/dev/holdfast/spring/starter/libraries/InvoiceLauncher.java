package dev.holdfast.spring.starter.libraries;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locked.IfBusy;
import jakarta.annotation.PostConstruct;
import java.time.LocalDate;
import org.springframework.batch.core.BatchStatus;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.JobExecution;
import org.springframework.batch.core.job.JobExecutionException;
import org.springframework.batch.core.job.JobInstance;
import org.springframework.batch.core.job.parameters.JobParameters;
import org.springframework.batch.core.job.parameters.JobParametersBuilder;
import org.springframework.batch.core.launch.JobOperator;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Component;

/** Quoted in {@code docs/nightly-jobs.md}. */
@Component
class InvoiceLauncher {
  @Autowired JobOperator operator;
  @Autowired JobRepository repository;
  @Autowired Job job;

  @PostConstruct
  void refuseIncrementer() {
    if (job.getJobParametersIncrementer() != null) {
      throw new IllegalStateException(
          "Remove the incrementer from the job '%s': with it, Batch ignores the parameter 'day'"
              .formatted(job.getName()));
    }
  }

  @Locked(name = "invoices", fenced = true, waitFor = "0", ifBusy = IfBusy.SKIP)
  public void launch(LocalDate day) throws JobExecutionException {
    JobParameters parameters =
        new JobParametersBuilder().addLocalDate("day", day).toJobParameters();
    JobInstance instance = repository.getJobInstance(job.getName(), parameters);
    if (instance != null) {
      JobExecution last = repository.getLastJobExecution(instance);
      if (last == null) {
        repository.deleteJobInstance(instance); // its launcher stopped before the first execution
      } else if (last.isRunning()) {
        operator.recover(last); // its launcher no longer has the lock
      } else if (last.getStatus() == BatchStatus.COMPLETED) {
        return;
      }
    }
    operator.start(job, parameters);
  }
}
