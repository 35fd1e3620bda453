package dev.holdfast.spring.starter.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.BootClasses;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.util.ClassUtils;

/** Contexts with only the auto-configuration of Holdfast and of Spring Boot's data source. */
final class SqlContexts {

  private SqlContexts() {}

  static ApplicationContextRunner runner() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                HoldfastAutoConfiguration.class,
                bootClass("DataSourceAutoConfiguration"),
                bootClass("DataSourceTransactionManagerAutoConfiguration")))
        .withPropertyValues("holdfast.store=jdbc");
  }

  static ApplicationContextRunner runner(UserSchema database) {
    return runner().withPropertyValues(database.properties().toArray(String[]::new));
  }

  /** Finds one of the JDBC classes, which Spring Boot 4 has moved. */
  static Class<?> bootClass(String name) {
    boolean boot3 = SpringBootVersion.getVersion().startsWith("3.");
    return ClassUtils.resolveClassName(
        "org.springframework.boot."
            + (boot3 ? "autoconfigure.jdbc." : "jdbc.autoconfigure.")
            + name,
        null);
  }

  /** Acquires and releases a lock, and returns the lease's token. */
  static long lockOnce(ApplicationContext context) throws InterruptedException {
    try (Lease lease = context.getBean(LockClient.class).lock("a").acquire(Duration.ZERO)) {
      return lease.fencingToken();
    }
  }

  /** Returns the failure analysis as text, after checking it and the stack trace for passwords. */
  static String analysis(AssertableApplicationContext context) {
    assertThat(context).hasFailed();
    StringWriter trace = new StringWriter();
    context.getStartupFailure().printStackTrace(new PrintWriter(trace));
    FailureAnalysis analysis = BootClasses.failureAnalyzer().analyze(context.getStartupFailure());
    assertThat(analysis).as(trace.toString()).isNotNull();
    String text = analysis.getDescription() + "\n" + analysis.getAction();
    assertThat(text + trace).doesNotContain("s3cr3t");
    return text;
  }
}
