package dev.holdfast.verification.build;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The end of the report: skip reasons, times, failures and totals. Not thread-safe. */
final class Summary {

  /** The most lines that are kept of one log entry, and of Maven's errors. */
  static final int LINES_MAX = 400;

  private static final int SLOWEST_SHOWN = 5;
  private static final int FAILURES_SHOWN = 10;
  private static final int FRAMES_SHOWN = 8;
  private static final int OUTPUT_LINES_SHOWN = 30;
  private static final int MODULES_NAMED = 3;

  private static final Pattern BOILERPLATE =
      Pattern.compile(
          "-> \\[Help .*|See \\S+ for the individual test results\\.|See dump files .*");

  private record Timing(String testClass, double seconds) {}

  private record ModuleTime(String module, Duration total, Duration testing) {}

  /** A log entry, whose continuation lines arrive after its heading. */
  private record Entry(String heading, List<String> continuation) {}

  private record Failure(Entry entry, String module, List<String> output) {}

  private final List<Timing> timings = new ArrayList<>();
  private final Map<String, ModuleTime> moduleTimes = new TreeMap<>();
  private final Map<String, Map<String, Integer>> skipsByReasonAndModule = new TreeMap<>();
  private final List<Failure> failures = new ArrayList<>();
  private final List<Entry> errors = new ArrayList<>();
  private final Map<String, SurefireReports.Details> lastDetails = new TreeMap<>();
  private Counts total = Counts.NONE;
  private boolean pastLastError;

  void addCounts(Counts counts) {
    total = total.plus(counts);
  }

  void addModule(String module, Duration total, Duration testing) {
    moduleTimes.putIfAbsent(module, new ModuleTime(module, total, testing));
  }

  void addClass(String testClass, double seconds, SurefireReports.Details details) {
    timings.add(new Timing(testClass, seconds));
    lastDetails.put(testClass, details);
    for (String reason : details.skipReasons()) {
      // Each store lacks other capabilities, which its StoreUnderTest declares.
      String group =
          reason.startsWith("The store lacks ") ? "The store lacks a capability" : reason;
      skipsByReasonAndModule
          .computeIfAbsent(group, key -> new TreeMap<>())
          .merge(details.module(), 1, Integer::sum);
    }
  }

  /** Adds a failed test. Maven logs it after the result of its class. */
  void addFailure(String test, List<String> stackTrace) {
    String testClass = test.replaceFirst("\\.\\w+([(\\[].*)?$", "");
    SurefireReports.Details details =
        lastDetails.getOrDefault(testClass, SurefireReports.Details.NONE);
    String method = test.substring(Math.min(test.length(), testClass.length() + 1));
    failures.add(
        new Failure(
            new Entry(test, stackTrace),
            details.module(),
            details.failedOutput().getOrDefault(SurefireReports.methodName(method), List.of())));
  }

  void addError(String text, List<String> continuation) {
    // Only Maven's advice on its own options follows.
    pastLastError |= text.startsWith("To see the full stack trace");
    if (!pastLastError) {
      errors.add(new Entry(text, continuation));
    }
    if (errors.size() > LINES_MAX) {
      errors.remove(0);
    }
  }

  void print(Consumer<String> out, Duration time) {
    printSkips(out);
    printSlowest(out);
    printModuleTimes(out);
    failures.stream().limit(FAILURES_SHOWN).forEach(failure -> printFailure(out, failure));
    printErrors(out);
    out.accept("");
    failures.forEach(failure -> out.accept("failed: " + failure.entry().heading()));
    out.accept("tests: " + total + ", in " + clock(time));
  }

  static String clock(Duration time) {
    return String.format(Locale.ROOT, "%d:%02d", time.toMinutes(), time.toSecondsPart());
  }

  private void printModuleTimes(Consumer<String> out) {
    if (!moduleTimes.isEmpty()) {
      out.accept("\nTime per module:\n  total   build   tests");
    }
    moduleTimes.values().stream()
        .sorted(Comparator.comparing(ModuleTime::total).reversed())
        .map(it ->
            String.format(
                Locale.ROOT,
                "%7s %7s %7s  %s",
                clock(it.total()),
                clock(it.total().minus(it.testing())),
                clock(it.testing()),
                it.module()))
        .forEach(out);
  }

  private void printSlowest(Consumer<String> out) {
    if (!timings.isEmpty()) {
      out.accept("\nSlowest test classes:");
    }
    timings.stream()
        .sorted(Comparator.comparingDouble(Timing::seconds).reversed())
        .limit(SLOWEST_SHOWN)
        .map(it -> String.format(Locale.ROOT, "%7.0f s  %s", it.seconds(), it.testClass()))
        .forEach(out);
  }

  private void printSkips(Consumer<String> out) {
    if (!skipsByReasonAndModule.isEmpty()) {
      out.accept("\nSkipped tests:");
    }
    skipsByReasonAndModule.forEach((reason, modules) ->
        out.accept(
            String.format(
                Locale.ROOT,
                "%9d  %s (%s)",
                modules.values().stream().mapToInt(Integer::intValue).sum(),
                reason,
                modules.size() > MODULES_NAMED
                    ? modules.size() + " modules"
                    : String.join(", ", modules.keySet()))));
  }

  private static void printFailure(Consumer<String> out, Failure failure) {
    String module = failure.module().isEmpty() ? "" : " (" + failure.module() + ")";
    out.accept("\nFAILED " + failure.entry().heading() + module);
    int frames = 0;
    for (String line : failure.entry().continuation()) {
      boolean isFrame = line.matches("\\s+at .*");
      // Messages and causes are always shown.
      boolean shown = isFrame ? line.contains("holdfast.") || frames == 0 : !line.isBlank();
      frames = isFrame ? frames + (shown ? 1 : 0) : 0;
      if (shown && frames <= FRAMES_SHOWN) {
        out.accept("  " + line);
      }
    }
    List<String> output = failure.output();
    if (!output.isEmpty()) {
      int shown = Math.min(output.size(), OUTPUT_LINES_SHOWN);
      out.accept("  Its output (the last " + shown + " of " + output.size() + " lines):");
      output.subList(output.size() - shown, output.size()).forEach(it -> out.accept("  | " + it));
    }
  }

  private void printErrors(Consumer<String> out) {
    List<String> lines =
        errors.stream()
            .flatMap(
                error -> Stream.concat(Stream.of(error.heading()), error.continuation().stream()))
            .filter(line -> !line.isBlank() && !BOILERPLATE.matcher(line).matches())
            .toList();
    if (!lines.isEmpty()) {
      out.accept("\nMaven's errors:");
      lines.stream()
          .skip(Math.max(0, lines.size() - LINES_MAX))
          .forEach(line -> out.accept("  " + line));
    }
    if (lines.stream().anyMatch(line -> line.contains("spotless:apply"))) {
      out.accept("Some sources are not formatted; run dev/format.");
    }
  }
}
