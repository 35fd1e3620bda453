package dev.holdfast.cli;

import dev.holdfast.cli.admin.ListTask;
import dev.holdfast.cli.admin.WatchTask;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code holdfast ls [PATTERN]}. */
@Command(
    name = "ls",
    mixinStandardHelpOptions = true,
    versionProvider = Holdfast.Version.class,
    sortOptions = false,
    customSynopsis = "holdfast ls [PATTERN] [OPTION...]",
    descriptionHeading = "%n",
    description = {"Lists the locks that have holders or waiters.", ""},
    footer = {
      "",
      "Each lock appears with its oldest holder. EXPIRES-IN assumes no renewal.",
      "MIN-HOLD is the rest of a minimum hold time, and CACHE is how long the",
      "holder's client keeps the lock after a release.",
      "",
      "WAITING counts a client's threads once one has waited a few seconds. Before",
      "that, it counts the requests that they share.",
      "Plain and Redlock locks have no queue, so their waiters are not counted.",
      "",
      "JSON fields: name, kind (lock, semaphore or latch), permits of a semaphore,",
      "count of a latch, holders (how many), holder (see 'holdfast show --help') and",
      "waiting. --watch prints one object per refresh: time, and either total and",
      "locks, or error.",
      "",
      "Exit code:",
      "    0  locks were found               69  store unreachable or request refused",
      "    1  no lock was found              70  internal error",
      "   64  invalid command line",
      "",
      "Examples:",
      "  holdfast ls",
      "  holdfast ls --watch",
      "  holdfast ls 'order:*' --url redis://cache:6379",
      "  holdfast ls --json | jq -r 'select(.waiting > 9) | .name'",
    })
final class ListCommand implements Callable<Integer> {

  private static final int DEFAULT_LIMIT = 1_000;
  private static final Duration DEFAULT_INTERVAL = Duration.ofSeconds(2);
  private static final Duration INTERVAL_MIN = Duration.ofMillis(500);

  @Spec
  @SuppressWarnings("NullAway.Init") // Set by picocli, like the fields below.
  private CommandSpec spec;

  @Parameters(
      paramLabel = "PATTERN",
      arity = "0..1",
      defaultValue = "*",
      description =
          "The names to list: * matches any string, ? one character, and \\ escapes"
              + " the next character. Default: all.")
  @SuppressWarnings("NullAway.Init")
  private String pattern;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "The most locks to list. Default: 1000; all with --json.")
  private @Nullable Integer limit;

  @Option(
      names = "--watch",
      description =
          "Refresh until q or Ctrl-C, with the most contended locks first. Keeps trying during an"
              + " outage. Without a terminal, appends a table per refresh.")
  private boolean watch;

  @Option(
      names = "--interval",
      paramLabel = "D",
      description =
          "The pause between refreshes, at least 500ms; it grows if listing is slow. Default: 2s.")
  private @Nullable Duration interval;

  @Mixin
  @SuppressWarnings("NullAway.Init")
  private StoreOptions.WithPrevious store;

  private final Map<String, String> environment;

  ListCommand(Map<String, String> environment) {
    this.environment = environment;
  }

  @Override
  public Integer call() throws InterruptedException {
    if (limit != null && limit < 1) {
      throw new ParameterException(spec.commandLine(), "--limit must be at least 1, not " + limit);
    }
    if (interval != null && !watch) {
      throw new ParameterException(spec.commandLine(), "--interval needs --watch");
    }
    if (interval != null && interval.compareTo(INTERVAL_MIN) < 0) {
      throw new ParameterException(spec.commandLine(), "--interval must be at least 500ms");
    }
    int defaultLimit = store.json() ? Integer.MAX_VALUE : DEFAULT_LIMIT;
    int effectiveLimit = limit == null ? defaultLimit : limit;
    return store.run(
        environment,
        watch
            ? new WatchTask(pattern, effectiveLimit, interval == null ? DEFAULT_INTERVAL : interval)
            : new ListTask(pattern, effectiveLimit));
  }
}
