package dev.holdfast.demo.scenario;

import dev.holdfast.demo.environment.DemoEnvironment;
import dev.holdfast.demo.environment.EnvironmentOptions;
import dev.holdfast.demo.environment.ExternalStore;
import dev.holdfast.demo.environment.Variant;
import dev.holdfast.demo.environment.WriteHistory;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventLog;
import dev.holdfast.demo.event.EventType;
import dev.holdfast.demo.picture.SvgPicture;
import dev.holdfast.demo.picture.TextPicture;
import dev.holdfast.demo.picture.Timeline;
import dev.holdfast.demo.picture.TimelineBuilder;
import java.io.PrintStream;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/** Runs each variant of a failure scenario, and draws their timelines. */
final class FailureDemo implements Demo {

  private final FailureScenario scenario;

  FailureDemo(FailureScenario scenario) {
    this.scenario = scenario;
  }

  @Override
  public String name() {
    return scenario.name();
  }

  @Override
  public String title() {
    return scenario.title();
  }

  @Override
  public boolean accepts(ExternalStore store) {
    return scenario.acceptsExternalStore();
  }

  @Override
  public DemoResult run(Optional<String> store, boolean guarded, PrintStream out) throws Exception {
    List<Timeline> timelines = new ArrayList<>();
    List<String> summary = new ArrayList<>();
    boolean passed = true;
    for (Variant variant : scenario.variants()) {
      out.printf("%n%s (%s)%n", capitalize(variant.title()), variant.description());
      Optional<String> variantStore =
          store.filter(url -> !variant.isNaive() || ExternalStore.of(url) == ExternalStore.REDIS);
      if (!variantStore.equals(store)) {
        out.println("(on a temporary Redis; only Holdfast's lock is in your database)");
      }
      Timeline timeline = runVariant(variant, variantStore, guarded, out);
      timelines.add(timeline);
      summary.add(variant.title() + ": " + timeline.verdict());
      passed &= variant.isNaive() || timeline.passed();
    }
    List<String> lines = new ArrayList<>();
    double longest = timelines.stream().mapToDouble(Timeline::seconds).max().orElseThrow();
    for (Timeline timeline : timelines) {
      lines.addAll(TextPicture.draw(timeline.withSeconds(longest)));
      lines.add("");
    }
    lines.addAll(TextPicture.legend());
    return new DemoResult(
        passed,
        lines,
        SvgPicture.draw(scenario.name() + ": " + scenario.title(), timelines),
        summary);
  }

  private Timeline runVariant(
      Variant variant, Optional<String> store, boolean guarded, PrintStream out) throws Exception {
    EventPrinter printer = new EventPrinter(out, variant.isNaive());
    EventLog log = new EventLog(printer::print);
    AtomicLong start = new AtomicLong();
    try (DemoEnvironment env =
        DemoEnvironment.open(
            new EnvironmentOptions(variant, store, guarded, scenario.ttl(variant)), log)) {
      scenario.run(
          env,
          () -> {
            start.set(Event.nowMicros());
            printer.start(start.get());
          });
      env.awaitPollers();
      return timeline(variant, log, start.get(), env.history());
    }
  }

  private Timeline timeline(Variant variant, EventLog log, long startMicros, WriteHistory history) {
    List<Event> events =
        log.events().stream().filter(event -> event.micros() >= startMicros).toList();
    boolean passed =
        history.lostUpdates() == 0
            && history.tokensAreMonotonic()
            && history.writes().size() == log.count(EventType.DONE)
            && scenario.passed(variant, events);
    return new TimelineBuilder(events, startMicros, history::isStaleWrite)
        .build(
            capitalize(variant.title()) + " (" + variant.description() + ")",
            scenario.outcome(events).map(outcome -> outcome + "; ").orElse("")
                + verdict(
                    history, log.count(EventType.WRITE_REJECTED), log.count(EventType.NOT_GRANTED)),
            passed,
            scenario.lanes());
  }

  private static String verdict(WriteHistory history, int rejected, int notGranted) {
    long lost = history.lostUpdates();
    StringBuilder text = new StringBuilder();
    text.append(count(history.writes().size(), "update")).append(" written, ");
    text.append(lost == 0 ? "none lost" : lost + " of them LOST");
    text.append(rejected == 0 ? "" : "; " + count(rejected, "stale write") + " refused");
    text.append(notGranted == 0 ? "" : "; an unreplicated lock was not granted");
    return text.toString();
  }

  private static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  private static String capitalize(String text) {
    return text.substring(0, 1).toUpperCase(Locale.ROOT) + text.substring(1);
  }
}
