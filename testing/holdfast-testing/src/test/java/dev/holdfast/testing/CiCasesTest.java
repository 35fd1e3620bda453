package dev.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.platform.engine.discovery.DiscoverySelectors.selectClass;
import static org.junit.platform.launcher.core.LauncherDiscoveryRequestBuilder.request;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.platform.launcher.core.LauncherFactory;
import org.junit.platform.launcher.listeners.SummaryGeneratingListener;
import org.junit.platform.launcher.listeners.TestExecutionSummary.Failure;

class CiCasesTest {

  private static final List<Integer> RAN = new ArrayList<>();

  private final Depth original = Depth.current();

  /** It fails on purpose, so it runs only in this test's own launcher. */
  @EnabledIf("isRequested")
  static class Sample {

    static boolean isRequested(ExtensionContext context) {
      return context.getConfigurationParameter("sample").isPresent();
    }

    @ParameterizedTest
    @CsvSource({"ETCD_CLUSTER, '', 1", "ETCD, '', 2", "REDIS, ?a=b, 3", "REDIS, '', 4"})
    @CiCases({"ETCD", "REDIS, ''", "REDI"})
    void cases(String store, String options, int row) {
      RAN.add(row);
    }
  }

  @AfterEach
  void restore() {
    System.setProperty("depth", original.name().toLowerCase(Locale.ROOT));
    RAN.clear();
  }

  @Test
  void ciRun_hasTheNamedCases_andFailsForANameWithoutACase() {
    List<Failure> failures = runSample("ci");

    assertThat(RAN).containsExactly(2, 4);
    assertThat(failures).hasSize(1);
    assertThat(failures.get(0).getException()).hasStackTraceContaining("match no case: REDI.");
  }

  @Test
  void fullRun_hasEveryCase() {
    assertThat(runSample("full")).isEmpty();
    assertThat(RAN).containsExactly(1, 2, 3, 4);
  }

  private static List<Failure> runSample(String depth) {
    System.setProperty("depth", depth);
    var listener = new SummaryGeneratingListener();
    var sample = request().selectors(selectClass(Sample.class));
    LauncherFactory.create().execute(sample.configurationParameter("sample", "").build(), listener);
    return listener.getSummary().getFailures();
  }
}
