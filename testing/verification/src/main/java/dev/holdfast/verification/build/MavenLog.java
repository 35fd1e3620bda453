package dev.holdfast.verification.build;

import static dev.holdfast.verification.build.Summary.clock;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Turns Maven's log into one line per module, a progress line after a minute of silence, and a
 * {@link Summary}. The log must show thread names: in a parallel build, only the thread tells which
 * module a line belongs to. Not thread-safe.
 */
final class MavenLog {

  private static final Duration PROGRESS_INTERVAL = Duration.ofMinutes(1);

  private static final Pattern ENTRY = Pattern.compile("\\[([^]]+)] \\[([A-Z]+)] (.*)");
  private static final Pattern GOAL = Pattern.compile("--- (\\S+) \\((\\S+)\\) @ (\\S+) ---");
  private static final String COUNTS =
      "Tests run: (\\d+), Failures: (\\d+), Errors: (\\d+), Skipped: (\\d+)";
  private static final Pattern MODULE_RESULT = Pattern.compile(COUNTS);
  private static final Pattern CLASS_RESULT =
      Pattern.compile(COUNTS + ", Time elapsed: ([\\d.,]+) s.* -- in (.+)");
  private static final Pattern FAILED_TEST = Pattern.compile("(.+) -- Time elapsed: .* <<< \\w+!");
  private static final Pattern FAILED_GOAL =
      Pattern.compile("Failed to execute goal .*?on project ([\\w.-]+).*");

  private final Supplier<Duration> elapsed;
  private final Consumer<String> out;
  private final SurefireReports reports;
  private final Summary summary = new Summary();

  /** The modules that have no line yet, in the order in which they started. */
  private final Map<String, Build> running = new LinkedHashMap<>();

  private final Map<String, Build> builds = new HashMap<>();
  private final Map<String, Build> buildByThread = new HashMap<>();
  private int testsSoFar;
  private Duration lastPrinted = Duration.ZERO;

  /** The log entry that lines without a thread name continue, such as those of a stack trace. */
  private List<String> continuedEntry = new ArrayList<>();

  /** The build of one module. */
  private static final class Build {
    final String module;
    final Duration started;
    Duration testing = Duration.ZERO;
    Duration goalStarted;
    boolean goalRunsTests;
    Counts counts = Counts.NONE;
    boolean failed;

    Build(String module, Duration started) {
      this.module = module;
      this.started = started;
      this.goalStarted = started;
    }

    void startGoal(Duration now, boolean runsTests) {
      if (goalRunsTests) {
        testing = testing.plus(now.minus(goalStarted));
      }
      goalStarted = now;
      goalRunsTests = runsTests;
    }
  }

  MavenLog(Path root, Supplier<Duration> elapsed, Consumer<String> out) {
    this.elapsed = elapsed;
    this.out = out;
    this.reports = new SurefireReports(root);
  }

  void accept(String line) {
    Matcher entry = ENTRY.matcher(line);
    if (!entry.matches()) {
      if (continuedEntry.size() < Summary.LINES_MAX) {
        continuedEntry.add(line);
      }
      return;
    }
    continuedEntry = new ArrayList<>();
    String thread = entry.group(1);
    String text = entry.group(3);
    Matcher goal = GOAL.matcher(text);
    Matcher classResult = CLASS_RESULT.matcher(text);
    Matcher moduleResult = MODULE_RESULT.matcher(text);
    Matcher failedTest = FAILED_TEST.matcher(text);
    if (goal.matches()) {
      onGoal(thread, goal.group(1), goal.group(2), goal.group(3));
    } else if (classResult.matches()) {
      onClassResult(
          counts(classResult),
          Double.parseDouble(classResult.group(5).replace(",", "")),
          classResult.group(6));
    } else if (moduleResult.matches()) {
      onModuleResult(thread, counts(moduleResult));
    } else if (failedTest.matches()) {
      print("failed: " + failedTest.group(1));
      summary.addFailure(failedTest.group(1), continuedEntry);
    } else if (entry.group(2).equals("ERROR") || isCompilerWarning(text)) {
      onError(thread, text);
    }
  }

  private static Counts counts(Matcher match) {
    int failed = Integer.parseInt(match.group(2)) + Integer.parseInt(match.group(3));
    int skipped = Integer.parseInt(match.group(4));
    return new Counts(Integer.parseInt(match.group(1)) - failed - skipped, failed, skipped);
  }

  /** These fail the build too, and Maven's own error does not repeat them. */
  private static boolean isCompilerWarning(String text) {
    return text.matches("\\S+\\.(java|kt):.*");
  }

  private void onGoal(String thread, String goal, String execution, String module) {
    Build build = builds.computeIfAbsent(module, name -> new Build(name, elapsed.get()));
    buildByThread.put(thread, build);
    build.startGoal(elapsed.get(), goal.contains("surefire"));
    // A parent POM gets no line. It runs neither of these.
    if (execution.equals("default-resources") || goal.contains("surefire")) {
      running.put(module, build);
    }
    // Maven does not log the end of a module, so dev/test runs this goal last in each.
    if (goal.endsWith(":display-info") && running.remove(module) != null) {
      printModule(build, build.failed || build.counts.failed() > 0 ? "FAILED" : "ok");
    }
  }

  private void onClassResult(Counts counts, double seconds, String testClass) {
    testsSoFar += counts.passed() + counts.failed();
    // Read at once: the next suite that runs the same contract overwrites the file.
    boolean hasDetails = counts.failed() + counts.skipped() > 0;
    summary.addClass(
        testClass,
        seconds,
        hasDetails ? reports.read(testClass, counts.skipped()) : SurefireReports.Details.NONE);
  }

  private void onModuleResult(String thread, Counts counts) {
    summary.addCounts(counts);
    Build build = buildByThread.get(thread);
    if (build != null) {
      build.counts = build.counts.plus(counts);
    }
  }

  private void onError(String thread, String text) {
    // If failures are ignored, a timeout fails neither a test nor the goal.
    Build current = buildByThread.get(thread);
    if (current != null && text.startsWith("There was a timeout in the fork")) {
      current.failed = true;
    }
    Matcher failedGoal = FAILED_GOAL.matcher(text);
    Build build = failedGoal.matches() ? builds.get(failedGoal.group(1)) : null;
    if (build != null) {
      build.failed = true;
      running.put(build.module, build);
    }
    summary.addError(text, continuedEntry);
  }

  void printProgressIfDue() {
    if (elapsed.get().minus(lastPrinted).compareTo(PROGRESS_INTERVAL) >= 0) {
      print(
          String.format(
              Locale.ROOT,
              "        after %s: %d tests so far; building %s",
              clock(elapsed.get()),
              testsSoFar,
              running.isEmpty() ? "the next module" : String.join(", ", running.keySet())));
    }
  }

  /** Prints the modules that Maven did not finish, and the summary. */
  void finish() {
    for (Build build : running.values()) {
      printModule(build, build.failed || build.counts.failed() > 0 ? "FAILED" : "stopped");
    }
    summary.print(out, elapsed.get());
  }

  private void printModule(Build build, String outcome) {
    Duration now = elapsed.get();
    build.startGoal(now, /* runsTests= */ false);
    summary.addModule(build.module, now.minus(build.started), build.testing);
    print(
        String.format(
            Locale.ROOT,
            "%-7s %-36s %6s  %s",
            outcome,
            build.module,
            clock(now.minus(build.started)),
            build.counts.equals(Counts.NONE) ? "no tests ran" : build.counts));
  }

  private void print(String line) {
    lastPrinted = elapsed.get();
    out.accept(line);
  }
}
