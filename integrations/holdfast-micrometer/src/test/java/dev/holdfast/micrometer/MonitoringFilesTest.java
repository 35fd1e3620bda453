package dev.holdfast.micrometer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.holdfast.LockClient;
import dev.holdfast.testing.ProjectFiles;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Checks that the dashboard and the alert rules are valid PromQL and query only existing meters.
 */
class MonitoringFilesTest {

  private static final Path FILES = ProjectFiles.path("docs/operating/monitoring");
  private static final Path RULES = FILES.resolve("alerts.yml");

  private static final Pattern SAMPLE = Pattern.compile("(?m)^(holdfast_\\w+)\\{(.*)} ");
  private static final Pattern LABEL_NAME = Pattern.compile("(\\w+)!?=~?\"");
  private static final Pattern METRIC_NAME = Pattern.compile("holdfast_\\w+");
  private static final Pattern GROUP_BY_LABEL = Pattern.compile("(?:by \\(|\\G, )(\\w+)");

  /** Includes the following lines that are indented further. */
  private static final Pattern RULE_EXPRESSION = Pattern.compile("( +)expr: (.*(?:\\n\\1 .*)*)");

  @TempDir Path folder;

  /** Returns the label names of each exported series. */
  private static Map<String, Set<String>> labelNamesBySeries() {
    PrometheusMeterRegistry registry = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    Map<String, Set<String>> series = new HashMap<>();
    try (LockClient client = LockClient.connect("memory:")) {
      client.partitions("outbox", 1).start(partition -> {});
      new LockMetrics(registry, "memory").watch(client);
      Matcher samples = SAMPLE.matcher(registry.scrape());
      while (samples.find()) {
        Set<String> keys = findAll(LABEL_NAME, samples.group(2));
        // Prometheus adds these labels to every scraped series; the last one in Kubernetes.
        keys.addAll(List.of("instance", "job", "namespace"));
        series.put(samples.group(1), keys);
      }
    }
    return series;
  }

  private static Set<String> findAll(Pattern pattern, String text) {
    Set<String> found = new TreeSet<>();
    pattern.matcher(text).results().forEach(result -> found.add(result.group(result.groupCount())));
    return found;
  }

  private static List<String> dashboardExpressions() throws IOException {
    JsonNode dashboard = new ObjectMapper().readTree(FILES.resolve("dashboard.json").toFile());
    List<String> expressions = new ArrayList<>();
    for (JsonNode panel : dashboard.get("panels")) {
      panel.get("targets").forEach(target -> expressions.add(target.get("expr").asText()));
    }
    return expressions;
  }

  private static List<String> ruleExpressions() throws IOException {
    return List.copyOf(findAll(RULE_EXPRESSION, Files.readString(RULES)));
  }

  @Test
  void everyExpression_usesExistingSeriesAndLabels() throws IOException {
    Map<String, Set<String>> series = labelNamesBySeries();
    List<String> expressions = new ArrayList<>(dashboardExpressions());
    expressions.addAll(ruleExpressions());

    assertThat(expressions).hasSizeGreaterThan(10);
    for (String expression : expressions) {
      Set<String> names = findAll(METRIC_NAME, expression);
      assertThat(names).as(expression).isNotEmpty();
      assertThat(series.keySet()).as(expression).containsAll(names);
      for (String name : names) {
        assertThat(series.get(name))
            .as(expression)
            .containsAll(findAll(LABEL_NAME, expression))
            .containsAll(findAll(GROUP_BY_LABEL, expression));
      }
    }
  }

  @Test
  void everyDashboardExpression_isValidPromQl() throws Exception {
    StringBuilder rules = new StringBuilder("groups:\n- name: dashboard\n  rules:\n");
    int number = 0;
    for (String expression : dashboardExpressions()) {
      String expandedExpression =
          expression.replace("$__rate_interval", "5m").replace("$store", ".*");
      rules
          .append("  - record: panel_")
          .append(number++)
          .append("\n    expr: '")
          .append(expandedExpression)
          .append("'\n");
    }
    Path file = Files.writeString(folder.resolve("dashboard.yml"), rules);

    promtool("check", "rules", file.toString());
  }

  @ParameterizedTest
  @ValueSource(
      strings = {"alerts-test.yml", "failing-acquisitions-test.yml", "partitions-test.yml"})
  void alerts_fireAsExpected(String name) throws Exception {
    Files.copy(RULES, folder.resolve("alerts.yml"));
    Path tests = Files.copy(Path.of("src/test/resources", name), folder.resolve(name));

    promtool("test", "rules", tests.toString());
  }

  private void promtool(String... arguments) throws IOException, InterruptedException {
    boolean installed =
        Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
            .anyMatch(directory -> Files.isExecutable(Path.of(directory, "promtool")));
    assumeTrue(installed, "promtool, which comes with Prometheus, is not installed");
    List<String> command = new ArrayList<>(List.of("promtool"));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);

    assertThat(process.waitFor()).as(output).isZero();
  }
}
