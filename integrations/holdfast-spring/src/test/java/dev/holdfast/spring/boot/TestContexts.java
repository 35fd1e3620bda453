package dev.holdfast.spring.boot;

import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.util.Objects;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Application contexts with only Holdfast's auto-configuration. */
public final class TestContexts {

  public static final Class<?> DISABLED_CONFIGURATION = HoldfastDisabledAutoConfiguration.class;

  private TestContexts() {}

  public static ApplicationContextRunner runner() {
    return withoutUrl().withPropertyValues("holdfast.url=memory://TestContexts");
  }

  public static ApplicationContextRunner withoutUrl() {
    return new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                HoldfastAutoConfiguration.class,
                HoldfastMetricsAutoConfiguration.class,
                HoldfastEndpointAutoConfiguration.class));
  }

  public static LockClient client(AssertableApplicationContext context) {
    return context.getBean(LockClient.class);
  }

  /** Returns the failure analysis that a user would see for a failed startup. */
  public static FailureAnalysis analysis(AssertableApplicationContext context) {
    return Objects.requireNonNull(
        new HoldfastFailureAnalyzer().analyze(context.getStartupFailure()));
  }

  public static class LockedService {
    @Locked("guarded")
    public String name() {
      return Locks.currentLease().orElseThrow().name();
    }

    @Locked("guarded-too")
    public void run() {}
  }
}
