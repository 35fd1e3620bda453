package dev.holdfast.spring.starter.libraries;

import java.time.LocalDate;
import javax.sql.DataSource;
import org.springframework.batch.core.configuration.annotation.StepScope;
import org.springframework.batch.core.job.Job;
import org.springframework.batch.core.job.builder.JobBuilder;
import org.springframework.batch.core.repository.JobRepository;
import org.springframework.batch.core.step.Step;
import org.springframework.batch.core.step.builder.StepBuilder;
import org.springframework.batch.infrastructure.item.database.JdbcCursorItemReader;
import org.springframework.batch.infrastructure.item.database.builder.JdbcCursorItemReaderBuilder;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;

/** Quoted in {@code docs/nightly-jobs.md}. */
@Configuration(proxyBeanMethods = false)
class InvoiceJob {
  @Autowired JobRepository repository;
  @Autowired PlatformTransactionManager transactions;
  @Autowired JdbcTemplate jdbc;

  @Bean
  @StepScope
  JdbcCursorItemReader<Long> sales(
      DataSource source, @Value("#{jobParameters['day']}") LocalDate day) {
    return new JdbcCursorItemReaderBuilder<Long>()
        .dataSource(source)
        .sql("SELECT id FROM sale WHERE sold_on = ? AND NOT billed ORDER BY id")
        .queryArguments(day)
        .rowMapper((row, index) -> row.getLong("id"))
        .saveState(false) // the column "billed" has the progress
        .build();
  }

  @Bean
  Job invoices(JdbcCursorItemReader<Long> sales) {
    Step step =
        new StepBuilder("bill", repository)
            .<Long, Long>chunk(10)
            .transactionManager(transactions)
            .reader(sales)
            .writer(chunk -> chunk.forEach(this::bill))
            .build();
    return new JobBuilder("invoices", repository).start(step).build();
  }

  private void bill(long sale) {
    jdbc.update("INSERT INTO sale_invoice (sale) VALUES (?)", sale); // your work
    jdbc.update("UPDATE sale SET billed = TRUE WHERE id = ?", sale);
  }
}
